// This program prints a new capture link, and then the decision that the webhook receives for it. It needs only the
// standard library.
//
//	WEBHOOK_SECRET=whsec_… go run link.go branch.json 127.0.0.1:9000
package main

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	timeout = 30 * time.Second
	maxBody = 1 << 20
	maxAge  = 5 * time.Minute // an older request may be a replay
)

type profile struct{ Server, CA, Key string }

type session struct {
	ID   string
	Link struct{ URL string } `json:"capture_link"`
}

type event struct {
	Type string
	Data struct{ Session, State string }
}

func main() {
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(os.Getenv("WEBHOOK_SECRET"), "whsec_"))
	if err != nil || len(key) == 0 || len(os.Args) != 3 {
		log.Fatal("usage: WEBHOOK_SECRET=whsec_… go run link.go PROFILE HOST:PORT")
	}
	if err := run(os.Args[1], os.Args[2], key); err != nil {
		log.Fatal(err)
	}
}

func run(profileFile, address string, key []byte) error {
	text, err := os.ReadFile(profileFile)
	if err != nil {
		return err
	}
	var branch profile
	if err := json.Unmarshal(text, &branch); err != nil {
		return fmt.Errorf("%s: %w", profileFile, err)
	}

	created, err := createSession(branch)
	if err != nil {
		return err
	}
	fmt.Println(created.Link.URL)

	state, err := awaitDecision(address, key, created.ID)
	if err != nil {
		return err
	}
	fmt.Println(created.ID, state)
	return nil
}

func createSession(branch profile) (*session, error) {
	const body = `{"kind": "identity", "subject_ref": "customer 4713", "capture": {}}`
	request, err := http.NewRequest(http.MethodPost, branch.Server+"/v1/sessions", strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+branch.Key)
	request.Header.Set("Gatehouse-Version", "3")
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Idempotency-Key", rand.Text())

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(branch.CA))
	client := &http.Client{Timeout: timeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusCreated {
		return nil, fmt.Errorf("%s: %s", response.Status, answer)
	}
	created := &session{}
	return created, json.Unmarshal(answer, created)
}

// awaitDecision serves the webhook until the session is decided, and returns its state.
func awaitDecision(address string, key []byte, sessionID string) (string, error) {
	decided := make(chan string, 1)
	receive := func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
		if err != nil || !isSigned(key, r.Header, body) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		var received event
		if err := json.Unmarshal(body, &received); err != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}

		// A real system stores the event before it answers.
		if received.Type == "session.decided" && received.Data.Session == sessionID {
			select {
			case decided <- received.Data.State:
			default: // an event can arrive twice
			}
		}
	}

	server := &http.Server{Addr: address, Handler: http.HandlerFunc(receive), ReadTimeout: timeout}
	failed := make(chan error, 1)
	go func() { failed <- server.ListenAndServe() }()
	select {
	case err := <-failed:
		return "", err
	case state := <-decided:
		return state, server.Shutdown(context.Background())
	}
}

// isSigned verifies a request as Standard Webhooks specifies it.
func isSigned(key []byte, header http.Header, body []byte) bool {
	sent, err := strconv.ParseInt(header.Get("webhook-timestamp"), 10, 64)
	if err != nil || time.Since(time.Unix(sent, 0)).Abs() > maxAge {
		return false
	}

	mac := hmac.New(sha256.New, key)
	mac.Write(fmt.Appendf(nil, "%s.%d.%s", header.Get("webhook-id"), sent, body))
	want := []byte("v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil)))

	signatures := strings.Fields(header.Get("webhook-signature"))
	return slices.ContainsFunc(signatures, func(signature string) bool { return hmac.Equal([]byte(signature), want) })
}
