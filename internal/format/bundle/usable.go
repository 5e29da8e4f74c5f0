package bundle

import (
	"strings"
)

var (
	// privateKeyBlock matches a private key with its content. The first line alone is often searched for, or named in documents.
	privateKeyBlock = lazyRegexp(`-----BEGIN (?:[A-Z0-9]+ )*PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[nr]|[\w-]+: [^\n\\]*)*` +
		`[A-Za-z0-9+/]{40}(?:[A-Za-z0-9+/=\s]|\\[nr])*(?:-----END [A-Z0-9 ]+-----)?`)
	awsSecretKey = lazyRegexp(`(?:^|[\s"',:=])([A-Za-z0-9/+]{40})(?:$|[\s"',])`)
	// phrase matches the end of a name such as xoxb-token-of-the-team, where a token has random characters.
	phrase = lazyRegexp(`^[a-z]+(?:[-_][a-z]+)+$|^[A-Z]+(?:[-_][A-Z]+)+$|^[a-z]+(?:[A-Z][a-z]{2,})+$`)
)

// FindUsableSecret returns the first credential in a text that gives access by itself, or "". Unlike FindSecret, it passes over
// what only shows that one exists. The ID of an AWS key, for example, is in every presigned address.
func FindUsableSecret(text string) string {
	for _, c := range Credentials([]byte(text)) {
		if secret := usable(c, text); secret != "" {
			return secret
		}
	}

	return ""
}

// usable returns the secret that a credential is or belongs to, or "".
func usable(c Credential, text string) string {
	switch {
	case c.Rule == "private-key":
		return privateKeyBlock().FindString(text)
	case c.Rule == "aws-access-key":
		return awsSecretNear(text, c.Offset)
	case IsPublicKey(c.Value, around(text, c.Offset)):
		return ""
	case phrase().MatchString(c.Value):
		return ""
	}

	if _, rest, found := strings.Cut(strings.ReplaceAll(c.Value, "_", "-"), "-"); found && phrase().MatchString(rest) {
		return ""
	}

	return c.Value
}

// awsSecretNear returns the secret key beside the ID of a key, as in a file of credentials, or "".
func awsSecretNear(text string, offset int) string {
	for _, m := range awsSecretKey().FindAllStringSubmatch(around(text, offset), -1) {
		isHex := strings.Trim(strings.ToLower(m[1]), "0123456789abcdef") == "" // A commit of Git has the same length.
		if !isHex && !exampleRE().MatchString(m[1]) {
			return m[1]
		}
	}

	return ""
}

func around(text string, offset int) string {
	const reach = 200

	return text[max(0, offset-reach):min(len(text), offset+reach)]
}
