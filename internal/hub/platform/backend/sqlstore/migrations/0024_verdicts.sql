-- Oldest schema: 16

-- The verdict of the latest version for lists, as JSON with the ID of that version.
ALTER TABLE servers ADD COLUMN verdict {text} NOT NULL DEFAULT '';
