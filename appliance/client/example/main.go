// Command example verifies a customer in one call, and prints the result.
//
//	SERVER=https://idv.bank.example:8443 CA=ca.pem KEY=gh_… example REFERENCE passport.jpg selfie.jpg
package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
)

const wait = 30 * time.Second

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: SERVER=URL CA=FILE KEY=KEY example REFERENCE DOCUMENT SELFIE")
		os.Exit(2)
	}
	if err := verify(context.Background(), os.Args[1], os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, "example:", err)
		os.Exit(1)
	}
}

func verify(ctx context.Context, reference, document, selfie string) error {
	roots, err := os.ReadFile(os.Getenv("CA"))
	if err != nil {
		return fmt.Errorf("reading the file that CA names: %w", err)
	}
	c, err := client.New(client.Config{Server: os.Getenv("SERVER"), CA: roots, Key: os.Getenv("KEY"), Version3: true})
	if err != nil {
		return err
	}
	v := client.Verification{Session: api.SessionRequest{
		Kind:       api.SessionKindIdentity,
		SubjectRef: &reference,
		Consent:    api.Consent{TextVersion: "2026-03", GivenAt: time.Now(), Channel: api.ConsentChannelBranch},
	}}
	if v.DocumentFront, err = readPicture(document); err != nil {
		return err
	}
	if v.Selfie, err = readPicture(selfie); err != nil {
		return err
	}
	s, err := c.Verify(ctx, "", wait, v)
	for err == nil && (s.State == api.SessionStateSubmitted || s.State == api.SessionStateProcessing) {
		s, err = c.Session(ctx, s.Id, wait)
	}
	if err != nil {
		return err
	}
	fmt.Println(s.Id, s.State)
	if s.Retakes != nil {
		for _, r := range *s.Retakes {
			fmt.Printf("%s again: %s\n", r.Slot, r.Text)
		}
	}
	return nil
}

func readPicture(name string) (*client.Picture, error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return client.NewPicture(bytes.NewReader(data), int64(len(data)))
}
