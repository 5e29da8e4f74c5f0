-- Oldest schema: 16

-- The key is the ID of the owning account, a slash, and the name.
CREATE TABLE endpoints (
	{record},
	FOREIGN KEY (owner) REFERENCES accounts (id) ON DELETE CASCADE
);
CREATE INDEX endpoints_age ON endpoints (created_at, key);
CREATE INDEX endpoints_owner ON endpoints (owner, created_at, key);
CREATE INDEX endpoints_expiry ON endpoints (expires_at) WHERE expires_at <> 0;

CREATE TABLE endpoint_revisions (
	{record},
	FOREIGN KEY (owner) REFERENCES endpoints (key) ON DELETE CASCADE
);
CREATE INDEX endpoint_revisions_owner ON endpoint_revisions (owner, created_at, key);
CREATE INDEX endpoint_revisions_expiry ON endpoint_revisions (expires_at) WHERE expires_at <> 0;

-- Definitions that a guard has held back.
CREATE TABLE endpoint_changes (
	{record},
	FOREIGN KEY (owner) REFERENCES endpoints (key) ON DELETE CASCADE
);
CREATE INDEX endpoint_changes_owner ON endpoint_changes (owner, created_at, key);
CREATE INDEX endpoint_changes_expiry ON endpoint_changes (expires_at) WHERE expires_at <> 0;

-- What a member has at an endpoint. seat is the ID that runners know.
CREATE TABLE endpoint_seats (
	{record},
	endpoint {text} NOT NULL,
	seat {text} NOT NULL,
	FOREIGN KEY (owner) REFERENCES accounts (id) ON DELETE CASCADE,
	FOREIGN KEY (endpoint) REFERENCES endpoints (key) ON DELETE CASCADE
);
CREATE INDEX endpoint_seats_age ON endpoint_seats (created_at, key);
CREATE INDEX endpoint_seats_owner ON endpoint_seats (owner, created_at, key);
CREATE INDEX endpoint_seats_endpoint ON endpoint_seats (endpoint, created_at, key);
CREATE INDEX endpoint_seats_seat ON endpoint_seats (seat, created_at, key);
CREATE INDEX endpoint_seats_expiry ON endpoint_seats (expires_at) WHERE expires_at <> 0;

-- A row has several calls of one member. Like the audit log, it outlasts the endpoint and the accounts.
CREATE TABLE endpoint_calls (
	{record},
	endpoint {text} NOT NULL,
	member {text} NOT NULL
);
CREATE INDEX endpoint_calls_age ON endpoint_calls (created_at, key);
CREATE INDEX endpoint_calls_owner ON endpoint_calls (owner, created_at, key);
CREATE INDEX endpoint_calls_endpoint ON endpoint_calls (endpoint, created_at, key);
CREATE INDEX endpoint_calls_member ON endpoint_calls (member, created_at, key);
CREATE INDEX endpoint_calls_expiry ON endpoint_calls (expires_at) WHERE expires_at <> 0;

CREATE TABLE runners (
	{record}
);
CREATE INDEX runners_age ON runners (created_at, key);
CREATE INDEX runners_expiry ON runners (expires_at) WHERE expires_at <> 0;
