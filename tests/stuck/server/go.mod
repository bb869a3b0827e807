module example.test/stuck

go 1.19
