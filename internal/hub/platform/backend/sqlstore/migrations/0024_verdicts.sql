-- Oldest schema: 16

-- The verdict of the latest version for lists, as JSON with the ID of that version.
ALTER TABLE servers ADD COLUMN verdict {text} NOT NULL DEFAULT '';

-- Further names by which a provider knows the user of an identity. name is a digest.
CREATE TABLE identity_names (
	{record},
	name {text} NOT NULL,
	FOREIGN KEY (owner) REFERENCES accounts (id) ON DELETE CASCADE
);
CREATE INDEX identity_names_owner ON identity_names (owner, created_at, key);
CREATE INDEX identity_names_name ON identity_names (name, created_at, key);
CREATE INDEX identity_names_expiry ON identity_names (expires_at) WHERE expires_at <> 0;

-- The key is the digest of a machine's own code, and the owner is the key of an authority.
CREATE TABLE machine_codes (
	{record},
	person {text} NOT NULL
);
CREATE INDEX machine_codes_owner ON machine_codes (owner, created_at, key);
CREATE INDEX machine_codes_person ON machine_codes (person, created_at, key);
CREATE INDEX machine_codes_expiry ON machine_codes (expires_at) WHERE expires_at <> 0;

-- recent orders the discussions of all servers. It is active without the 100 years that a pin on a server adds, in microseconds.
ALTER TABLE posts ADD COLUMN recent BIGINT NOT NULL DEFAULT 0;
UPDATE posts SET recent = CASE WHEN owner <> 'hub' AND active > 4102444800000000 THEN active - 3155673600000000 ELSE active END;
CREATE INDEX posts_recent ON posts (listed, recent, created_at, key);
CREATE INDEX posts_recent_kind ON posts (kind, recent, created_at, key);
CREATE INDEX posts_recent_unanswered ON posts (unanswered, recent, created_at, key);
