package provider

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"os"
	"regexp"
	"time"

	"github.com/go-ldap/ldap/v3"
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"rollcall/internal/text/textfile"
)

// resendInterval is the time after which a refused password is sent again, in case of a change that the node cannot
// see. It is twice the time for which directories usually count failures.
const resendInterval = time.Hour

// refusals remembers refused passwords under two keys. The key with the login name keeps a repetition from counting as
// a guess. The key with the account keeps other spellings of the name from locking the account.
type refusals struct {
	*lru.Cache[string, refusal]
	secret  []byte // of this process
	sending singleflight.Group
}

type refusal struct {
	at      time.Time
	version string // of the account at that time
	err     error
}

func newRefusals() *refusals {
	cache, _ := lru.New[string, refusal](20_000) // fails only for a size of 0
	return &refusals{Cache: cache, secret: []byte(rand.Text())}
}

func (r *refusals) key(parts ...string) string {
	mac := hmac.New(sha256.New, r.secret)
	_, _ = fmt.Fprintf(mac, "%q", parts)
	return string(mac.Sum(nil))
}

// LastRefusal returns when and why the last [Set.CheckPassword] has refused a name and a password; nil if it has not.
func (s *Set) LastRefusal(name, password string) (time.Time, error) {
	last, _ := s.refused.Get(s.refused.key(name, password))
	return last.at, last.err
}

// attempt is a bind that could lock an account.
type attempt struct {
	key     string // of the account and the password
	version string // changes when the password may have become right
	counted bool   // the account has failures on record, and a new password would change key or clear them
	bind    func() (wrong bool, err error)
}

// send binds unless the password is known to be wrong. Simultaneous attempts wait for the result of the first.
func (r *refusals) send(a attempt) error {
	sent := false
	once := func() (any, error) {
		sent = true
		last, known := r.Get(a.key)
		stillWrong := last.version == a.version && time.Since(last.at) < resendInterval
		if known && (a.counted || stillWrong) {
			return nil, fmt.Errorf("%w (not sent again since %s)", last.err, last.at.UTC().Format(time.RFC3339))
		}
		wrong, err := a.bind()
		if wrong {
			r.Add(a.key, refusal{time.Now(), a.version, err})
		} else if err == nil {
			r.Remove(a.key)
		}
		return nil, err
	}
	_, err, _ := r.sending.Do(a.key, once)
	if !sent { // each connection needs its own bind
		_, err = once()
	}
	return err
}

// bindService remembers a refusal for each server, because a replica may lack the account or its new password.
func (d *directory) bindService(conn *ldap.Conn, server string) error {
	password, err := textfile.Line(d.BindPasswordFile)
	if err != nil {
		return err
	}
	file, err := os.Stat(d.BindPasswordFile)
	if err != nil {
		return err
	}
	return d.refused.send(attempt{
		key: d.refused.key(d.Name, server, d.BindDN, password), version: file.ModTime().String(),
		bind: func() (bool, error) {
			err := conn.Bind(d.BindDN, password)
			if !wrongPassword(err) {
				return false, err
			}
			return true, fmt.Errorf("%w; correct the file, or touch it after a repair of the account", err)
		},
	})
}

// accountState lists the attributes that bindUser reads: those of OpenLDAP, and then those of Active Directory.
func accountState() []string {
	return []string{
		"modifyTimestamp", "pwdChangedTime", "pwdFailureTime", "pwdAccountLockedTime",
		"pwdLastSet", "badPwdCount", "lockoutTime",
	}
}

// bindUser does not remember a refusal of the account: it also hits the right password, and can end without a change
// of the entry.
func (d *directory) bindUser(conn *ldap.Conn, entry *ldap.Entry, password string) error {
	value := entry.GetEqualFoldAttributeValue
	has := func(name string) bool { return value(name) != "" && value(name) != "0" }
	return d.refused.send(attempt{
		key:     d.refused.key(d.Name, entry.DN, password, value("pwdChangedTime"), value("pwdLastSet")),
		version: value("modifyTimestamp"),
		counted: has("pwdFailureTime") || has("badPwdCount") && has("pwdLastSet"),
		bind: func() (bool, error) {
			err := conn.Bind(entry.DN, password)
			switch code := windowsCode(err); {
			case err == nil:
				return false, nil
			case !ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultInappropriateAuthentication,
				ldap.LDAPResultConstraintViolation, ldap.LDAPResultUnwillingToPerform):
				return false, unavailable("bind as the user", err)
			case code == windowsLockedOut, code == "" && (has("pwdAccountLockedTime") || has("lockoutTime")):
				return false, fmt.Errorf("the directory has locked the account: %w", err)
			case !wrongPassword(err):
				return false, fmt.Errorf("the directory refuses the account: %w", err)
			}
			return true, fmt.Errorf("the directory refuses the password or the account: %w", err)
		},
	})
}

// Active Directory has one result code for all refusals, and a Windows error code in the diagnostic message.
const (
	windowsLogonFailure = "52e"
	windowsLockedOut    = "775"
)

var windowsDiagnostic = regexp.MustCompile(`\bdata ([0-9a-f]{3})\b`)

func windowsCode(err error) string {
	if match := windowsDiagnostic.FindStringSubmatch(fmt.Sprint(err)); match != nil {
		return match[1]
	}
	return ""
}

// wrongPassword reports whether a bind may have counted towards a lockout.
func wrongPassword(err error) bool {
	code := windowsCode(err)
	return ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials) && (code == "" || code == windowsLogonFailure)
}
