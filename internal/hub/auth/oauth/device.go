package oauth

import (
	"context"
	"crypto/rand"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

const (
	deviceTTL    = 10 * time.Minute
	pollInterval = 2 * time.Second

	// userCodeLetters form no words, and none looks like a digit.
	userCodeLetters = "BCDFGHJKLMNPQRSTVWXZ"
	userCodeLength  = 8
)

var (
	networkDevices = core.Rate{Limit: 100, Window: deviceTTL}
	wrongUserCodes = core.Rate{Limit: 10, Window: deviceTTL}
	polls          = core.Rate{Limit: 2, Window: 2 * pollInterval} // The limit allows for jitter.
)

// device is a request of the device flow (RFC 8628). Its key is the hash of the user code.
type device struct {
	Client     string   `json:"client"`
	Access     Access   `json:"access"`
	SecretHash string   `json:"secretHash"` // SecretHash is the hash of the device code.
	Address    string   `json:"address"`
	By         *consent `json:"by,omitempty"`
	Denied     bool     `json:"denied,omitempty"`
	redemption
}

// DeviceCodes is the response that starts the device flow.
type DeviceCodes struct {
	DeviceCode  string `json:"device_code"`
	UserCode    string `json:"user_code"`
	URI         string `json:"verification_uri"`
	CompleteURI string `json:"verification_uri_complete"`
	ExpiresIn   int    `json:"expires_in"`
	Interval    int    `json:"interval"`
}

// StartDevice returns the codes for a client without a browser.
func (s *Service) StartDevice(ctx context.Context, cred Credentials, form url.Values) (*DeviceCodes, error) {
	if err := refuseDuplicates(form); err != nil {
		return nil, err
	}

	if err := s.checkRate(ctx, "device "+core.ClientOf(ctx).Network, networkDevices, "device codes"); err != nil {
		return nil, err
	}

	c, err := s.client(ctx, cred.ID)
	if err != nil {
		return nil, err
	}

	if err := c.authenticate(cred.Secret); err != nil {
		return nil, err
	}

	if !slices.Contains(c.GrantTypes, grantDevice) {
		return nil, refuse(UnauthorizedClient, "the application did not register the grant type %s", grantDevice)
	}

	access, err := s.access(c, form)
	if err != nil {
		return nil, err
	}

	userCode := newUserCode()
	out := &DeviceCodes{
		DeviceCode:  userCode + "." + rand.Text() + rand.Text(),
		UserCode:    userCode,
		URI:         s.BaseURL + "/device",
		CompleteURI: s.BaseURL + "/device?code=" + userCode,
		ExpiresIn:   int(deviceTTL.Seconds()),
		Interval:    int(pollInterval.Seconds()),
	}

	return out, deviceTable(s).Save(ctx, &core.Row[device]{Key: hash(userCode), ExpiresAt: s.Now().Add(deviceTTL), Value: device{
		Client: c.ID, Access: access, SecretHash: hash(out.DeviceCode), Address: core.ClientOf(ctx).Address,
	}}, core.Event{})
}

func newUserCode() string {
	for {
		if code := userCodeIn(rand.Text()); code != "" {
			return code
		}
	}
}

// userCodeIn returns the first letters of a text in the form BCDF-GHJK, or "" if it has too few.
func userCodeIn(text string) string {
	letters := strings.Map(func(r rune) rune {
		if strings.ContainsRune(userCodeLetters, r) {
			return r
		}

		return -1
	}, strings.ToUpper(text))
	if len(letters) < userCodeLength {
		return ""
	}

	return letters[:userCodeLength/2] + "-" + letters[userCodeLength/2:userCodeLength]
}

// Device returns the request for a code that a user typed. It fails with NotFound if none is waiting.
func (s *Service) Device(ctx context.Context, actor core.Actor, typed string) (*Request, error) {
	r, _, err := s.waitingDevice(ctx, actor, typed)
	return r, err
}

func (s *Service) waitingDevice(ctx context.Context, actor core.Actor, typed string) (*Request, *core.Row[device], error) {
	if err := requireInPerson(actor); err != nil {
		return nil, nil, err
	}

	guesses := "oauth guess " + actor.AccountID
	if err := rateLimitError(s.Failures.Peek(ctx, guesses, wrongUserCodes), "incorrect codes"); err != nil {
		return nil, nil, err
	}

	userCode := userCodeIn(typed)

	row, err := deviceTable(s).Get(ctx, hash(userCode))
	decided := err == nil && (row.Value.By != nil || row.Value.Denied)
	if core.KindOf(err) == core.NotFound || decided {
		s.Failures.Allow(ctx, guesses, wrongUserCodes)
		return nil, nil, core.Errorf(core.NotFound, "this code is incorrect, expired, or already used")
	}

	if err != nil {
		return nil, nil, err
	}

	c, err := s.knownClient(ctx, row.Value.Client)

	return &Request{Client: c, Access: row.Value.Access, UserCode: userCode, Address: row.Value.Address}, row, err
}

// DecideDevice records the user's answer, which the device gets when it asks next.
func (s *Service) DecideDevice(ctx context.Context, actor core.Actor, typed string, approved bool) error {
	r, row, err := s.waitingDevice(ctx, actor, typed)
	if err != nil {
		return err
	}

	if !approved {
		row.Value.Denied = true
		return deviceTable(s).Save(ctx, row, decisionEvent(actor, ActionDenied, r.Client, r.Access))
	}

	if err := s.MayGrant(ctx, actor, r.Access); err != nil {
		return err
	}

	row.Owner = actor.AccountID
	row.Value.By = consentOf(actor)
	// A device code can be phished, so the session never counts as confirmed with a passkey.
	row.Value.By.Login.Factor = min(actor.Login.Factor, core.SecondFactor)

	return deviceTable(s).Save(ctx, row, decisionEvent(actor, ActionAuthorized, r.Client, r.Access))
}

// redeemDevice exchanges a device code for a session, once the user has approved.
func (s *Service) redeemDevice(ctx context.Context, c Client, form url.Values, requestID string) (*auth.Session, error) {
	deviceCode := form.Get("device_code")
	userCode, _, _ := strings.Cut(deviceCode, ".")

	// All cases get the same error, so that it does not reveal which user codes exist.
	invalid := refuse(Expired, "the device code is invalid, expired, or already used")

	row, err := deviceTable(s).Get(ctx, hash(userCode))

	switch {
	case core.KindOf(err) == core.NotFound:
		return nil, invalid
	case err != nil:
		return nil, err
	case row.Value.Client != c.ID || !matchesHash(row.Value.SecretHash, deviceCode):
		return nil, invalid
	case row.Value.Started != "":
		session, err := s.repeat(ctx, deviceCode, row.Value.redemption)
		if core.KindOf(err) == core.NotFound {
			return nil, invalid
		}

		return session, err
	case row.Value.Denied:
		return nil, refuse(AccessDenied, "the user denied the request")
	case row.Value.By == nil && !s.Limiter.Allow(ctx, "oauth poll "+row.Key, polls).OK:
		return nil, refuse(SlowDown, "wait longer between requests")
	case row.Value.By == nil:
		return nil, refuse(Pending, "the user has not decided yet")
	}

	access, err := s.narrowAccess(c, row.Value.Access, form)
	if err != nil {
		return nil, err
	}

	session, err := s.startSession(ctx, c, access, row.Value.By, requestID)
	if err != nil {
		return nil, err
	}

	row.Value.redemption = s.redemptionOf(deviceCode, session)
	row.Value.Denied = true // During an upgrade, a hub of the previous release must not redeem the code again.
	row.ExpiresAt = s.Now().Add(auth.RepeatWindow)

	err = s.finishRedemption(ctx, c, session, deviceTable(s).Saving(row), requestID)
	if core.KindOf(err) == core.Conflict {
		return s.redeemDevice(ctx, c, form, requestID)
	}

	return session, err
}
