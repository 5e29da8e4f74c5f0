package alerts

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Formats of a webhook. Without one, the body is an Alert.
const (
	FormatStandard = "standard"
	FormatSlack    = "slack"
	FormatTeams    = "teams"
)

const (
	deliveryTime = 15 * time.Second
	secretPrefix = "whsec_"
)

type object = map[string]any

func (s *Service) bodyOf(format string, a Alert) []byte {
	address := s.BaseURL + a.Path
	a.Within = ""

	switch format {
	case FormatStandard:
		return core.JSON(object{"type": a.Topic() + "." + strings.ReplaceAll(a.Kind, "-", "_"), "timestamp": a.At, "data": struct {
			Alert
			URL string `json:"url"`
		}{a, address}})
	case FormatSlack:
		return core.JSON(slackMessage(a, address))
	case FormatTeams:
		return core.JSON(teamsMessage(a, address))
	}

	return core.JSON(a)
}

// slackMessage uses plain text for what publishers wrote, which therefore cannot mention a channel or hide a link.
func slackMessage(a Alert, address string) object {
	const maxSection = 2900

	escape := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace
	text := human.Shorten(strings.TrimSpace(a.Title+"\n"+a.Text), maxSection)

	return object{"text": escape(a.Title), "mrkdwn": false, "blocks": []object{
		{"type": "section", "text": object{"type": "plain_text", "text": text, "emoji": false}},
		{"type": "context", "elements": []object{{"type": "mrkdwn", "text": "<" + escape(address) + "|Details> · ID " + escape(a.ID), "verbatim": true}}},
	}}
}

// teamsMessage is an Adaptive Card. Unlike a TextBlock, a TextRun has no Markdown.
func teamsMessage(a Alert, address string) object {
	var body []object

	for i, text := range []string{a.Title, a.Text, "ID " + a.ID} {
		run := object{"type": "TextRun", "text": text, "isSubtle": i == 2}
		if i == 0 {
			run["weight"] = "Bolder"
		}

		if text != "" {
			body = append(body, object{"type": "RichTextBlock", "inlines": []object{run}})
		}
	}

	return object{"type": "message", "attachments": []object{{"contentType": "application/vnd.microsoft.card.adaptive", "content": object{
		"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "body": body,
		"actions": []object{{"type": "Action.OpenUrl", "title": "Details", "url": address}},
	}}}}
}

// messageID returns the same ID for every attempt. It has no periods, which Standard Webhooks uses as a separator when signing.
func messageID(a Alert) string { return "msg_" + strings.ReplaceAll(a.ID, ".", "-") }

func (s *Service) request(ctx context.Context, sub Subscription, a Alert) (*http.Request, error) {
	body := s.bodyOf(sub.Format, a)
	now := s.Now()

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, sub.Webhook, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}

	signer, err := standardwebhooks.NewWebhookRaw([]byte(sub.Secret)) // Secrets of earlier releases are not in Base64.
	if strings.HasPrefix(sub.Secret, secretPrefix) {
		signer, err = standardwebhooks.NewWebhook(sub.Secret)
	}

	if err != nil {
		return nil, err
	}

	signature, err := signer.Sign(messageID(a), now, body)

	mac := hmac.New(sha256.New, []byte(sub.Secret))
	mac.Write(body)

	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("X-Hub-Signature-256", "sha256="+hex.EncodeToString(mac.Sum(nil)))
	req.Header.Set(standardwebhooks.HeaderWebhookID, messageID(a))
	req.Header.Set(standardwebhooks.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	req.Header.Set(standardwebhooks.HeaderWebhookSignature, signature)

	return req, err
}

// post calls a webhook once.
func (s *Service) post(ctx context.Context, sub Subscription, a Alert) Attempt {
	ctx, cancel := context.WithTimeout(ctx, deliveryTime)
	defer cancel()

	attempt := Attempt{At: s.Now().UTC()}

	req, err := s.request(ctx, sub, a)
	if err != nil {
		attempt.Failure = "the URL is invalid"
		return attempt
	}

	// Follow only redirects that keep the POST. A GET has no body, so its success would not mean that the alert was delivered.
	client := *s.HTTP
	client.CheckRedirect = func(next *http.Request, via []*http.Request) error {
		if next.Method != http.MethodPost || s.HTTP.CheckRedirect == nil {
			return http.ErrUseLastResponse
		}

		return s.HTTP.CheckRedirect(next, via)
	}

	resp, err := client.Do(req)
	if err != nil {
		attempt.Failure = "it could not be reached" // Details would describe the hub's network.
		if errors.Is(err, safehttp.ErrOffline) {
			attempt.Failure = "this hub is offline, and its operator has not named this host"
		}

		return attempt
	}

	resp.Body.Close()

	attempt.Status = resp.StatusCode
	if resp.StatusCode/100 != 2 {
		attempt.Failure = fmt.Sprintf("it answered %d", resp.StatusCode)
	}

	return attempt
}
