CREATE TABLE invoices (number integer NOT NULL, host text NOT NULL);
CREATE TABLE fence (token bigint NOT NULL, attempt bigint NOT NULL);
INSERT INTO fence VALUES (0, 0);

-- By default, a client that vanishes keeps its connection and its locks for over two hours.
ALTER SYSTEM SET tcp_keepalives_idle = '10s';
ALTER SYSTEM SET tcp_keepalives_interval = '5s';
ALTER SYSTEM SET tcp_keepalives_count = 3;

-- Frees the rows of a host that is lost, cut off or paused within a transaction.
ALTER SYSTEM SET idle_in_transaction_session_timeout = '4s';
