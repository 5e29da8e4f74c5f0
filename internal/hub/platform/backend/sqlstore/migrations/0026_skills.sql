-- Oldest schema: 16

-- The number of skills of a version, and a server's copy of it.
ALTER TABLE versions ADD COLUMN skills BIGINT NOT NULL DEFAULT 0;
ALTER TABLE servers ADD COLUMN latest_skills BIGINT NOT NULL DEFAULT 0;
