package pattern

import "github.com/mcphub/mcphub/internal/lib/lazyregexp"

// PublicName matches the names of settings that end like a secret, and are none.
var PublicName = lazyregexp.New(`(?i)public|publishable|anon|max_|page_|_per_token|posthog|sentry|^(?:use|has|is|require)_|` +
	`(?:project|space|issue|board|cache|sort|partition|primary|site|tag|label|object|row|index|field|group|routing|idempotency|metadata|prefix|hot)_?key$`)
