package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/tidwall/gjson"
)

// standard is the one type that is no chat: it gets a request for each notice.
const standard = "standard"

// object is a JSON object.
type object = map[string]any

// payload is what one request says: a message for a chat, or else a notice.
type payload struct {
	chat   chatMessage
	notice notice
}

// format is the protocol of one type of receiver.
type format struct {
	// request signs r, and returns its body.
	request func(r *http.Request, p *payload, secrets []string, now time.Time) ([]byte, error)
	// check returns the refusal in the body of a response, whatever its status is.
	check      func(body []byte) error
	maxSecrets int
}

func formats() map[string]format {
	return map[string]format{
		"slack":    {slackRequest, checkSlack, 0},
		"dingtalk": {dingTalkRequest, checkCode("errcode"), 1},
		"feishu":   {feishuRequest, checkCode("code"), 1},
		"wecom":    {dingTalkRequest, checkCode("errcode"), 0},
		"teams":    {teamsRequest, checkTeams, 0},
		standard:   {standardRequest, func([]byte) error { return nil }, 2},
	}
}

func slackRequest(_ *http.Request, p *payload, _ []string, _ time.Time) ([]byte, error) {
	text := strings.ReplaceAll(p.chat.String(), "&", "&amp;")
	return json.Marshal(object{"text": text, "mrkdwn": false, "unfurl_links": false, "unfurl_media": false})
}

func dingTalkRequest(r *http.Request, p *payload, secrets []string, now time.Time) ([]byte, error) {
	for _, secret := range secrets {
		timestamp, query := strconv.FormatInt(now.UnixMilli(), 10), r.URL.Query()
		query.Set("timestamp", timestamp)
		query.Set("sign", sign(secret, timestamp+"\n"+secret))
		r.URL.RawQuery = query.Encode()
	}
	return json.Marshal(object{"msgtype": "text", "text": object{"content": p.chat.String()}})
}

func feishuRequest(_ *http.Request, p *payload, secrets []string, now time.Time) ([]byte, error) {
	body := object{"msg_type": "text", "content": object{"text": p.chat.String()}}
	for _, secret := range secrets {
		timestamp := strconv.FormatInt(now.Unix(), 10)
		body["timestamp"], body["sign"] = timestamp, sign(timestamp+"\n"+secret, "")
	}
	return json.Marshal(body)
}

func sign(key, text string) string {
	mac := hmac.New(sha256.New, []byte(key))
	_, _ = mac.Write([]byte(text)) // a hash never fails
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

func teamsRequest(_ *http.Request, p *payload, _ []string, _ time.Time) ([]byte, error) {
	var blocks []object
	for _, line := range p.chat.lines {
		blocks = append(blocks, object{"type": "RichTextBlock", "inlines": []object{{"type": "TextRun", "text": line}}})
	}
	for _, l := range p.chat.links {
		blocks = append(blocks, object{"type": "TextBlock", "wrap": true, "text": "[" + l.label + "](" + l.url + ")"})
	}
	return json.Marshal(object{"type": "message", "attachments": []object{{
		"contentType": "application/vnd.microsoft.card.adaptive",
		"contentUrl":  nil, // the schema of workflows requires it
		"content":     object{"type": "AdaptiveCard", "version": "1.2", "body": blocks},
	}}})
}

func standardRequest(r *http.Request, p *payload, secrets []string, now time.Time) ([]byte, error) {
	n := &p.notice
	body, err := json.Marshal(object{"type": n.Type, "timestamp": n.Time, "data": n.Data})
	if err != nil {
		return nil, err
	}
	signatures := make([]string, len(secrets))
	for k, secret := range secrets {
		signer, err := standardwebhooks.NewWebhook(secret)
		if err == nil {
			signatures[k], err = signer.Sign(n.ID, now, body)
		}
		if err != nil {
			return nil, fmt.Errorf("sign: %w", err)
		}
	}
	r.Header.Set(standardwebhooks.HeaderWebhookID, n.ID)
	r.Header.Set(standardwebhooks.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	r.Header.Set(standardwebhooks.HeaderWebhookSignature, strings.Join(signatures, " "))
	return body, nil
}

var (
	errUnconfirmed = errors.New("the response does not confirm the message; check the type and the URL")
	errContent     = errors.New("the chat refuses a link or a word in the message")
	errTooFast     = errors.New("too many messages; does another sender use this bot?")
)

func checkSlack(body []byte) error {
	switch word := strings.TrimSpace(string(body)); word {
	case "ok":
		return nil
	case "no_service", "no_team", "invalid_token", "channel_not_found", "channel_is_archived", "action_prohibited", "rate_limited":
		return errors.New(word)
	}
	if gjson.GetBytes(body, "ok").Bool() {
		return nil
	}
	return errUnconfirmed
}

// checkTeams finds the refusal that a connector, unlike a workflow, sends with the status 200.
func checkTeams(body []byte) error {
	if strings.Contains(string(body), "returned HTTP error") {
		return errors.New("the connector could not pass the message on")
	}
	return nil
}

// checkCode returns a check that requires 0 in a field, as a number or a string.
func checkCode(field string) func([]byte) error {
	return func(body []byte) error {
		code, err := strconv.Atoi(gjson.GetBytes(body, field).String())
		switch {
		case err != nil || !gjson.ValidBytes(body):
			return errUnconfirmed
		case code == 0:
			return nil
		}
		return fmt.Errorf("code %d: %w", code, meaningOf(code))
	}
}

// meaningOf explains the codes of DingTalk, Feishu and WeCom, which do not overlap.
func meaningOf(code int) error {
	switch code {
	case 130101, 410100, 11232, 45009:
		return errTooFast
	case 430101, 430102, 430103, 430104:
		return errContent
	case 310000, 19021, 19022, 19024:
		return errors.New("check the secret and the clock, and the keywords and IP addresses that the bot allows")
	case 300001, 300005, 19001, 93000:
		return errors.New("the bot does not exist; check the URL")
	case 90030:
		return errors.New("the quota of the organization is used up")
	}
	return errors.New("see the documentation of the chat")
}
