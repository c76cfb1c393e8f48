CREATE TABLE rooms (id text PRIMARY KEY, state json NOT NULL, version text NOT NULL);
