DO $$ BEGIN CREATE TYPE state AS ENUM ('new'); EXCEPTION WHEN duplicate_object THEN NULL; END $$;
--> statement-breakpoint
CREATE TABLE accounts (id int PRIMARY KEY, balance int);
CREATE TABLE done (key uuid DEFAULT gen_random_uuid(), id text, state state DEFAULT 'new', at timestamp DEFAULT now());
INSERT INTO accounts VALUES (1, 100), (2, 100);
