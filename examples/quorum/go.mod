module quorum

go 1.19

require seedbed v0.0.0

replace seedbed => ./node_modules/seedbed/go
