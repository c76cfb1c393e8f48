CREATE TABLE tenants (id text PRIMARY KEY, last_number integer NOT NULL DEFAULT 0);

-- The events that the receiver has not confirmed.
CREATE TABLE outbox (
  tenant text REFERENCES tenants,
  number integer,
  body text NOT NULL,
  leased_until timestamptz NOT NULL DEFAULT '-infinity',
  PRIMARY KEY (tenant, number)
);

INSERT INTO tenants VALUES ('acme'), ('globex'), ('initech'), ('umbrella');
