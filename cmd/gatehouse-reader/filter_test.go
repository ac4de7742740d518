package main

import (
	"context"
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/terminal"
	"gatehouse/engine/chip/testissuer"
)

// testCard answers with a function, and notes what has reached it.
type testCard struct {
	answer func(command []byte) []byte
	got    [][]byte
}

func (c *testCard) Reset(context.Context) error { return nil }

func (c *testCard) Close() {}

func (c *testCard) Transmit(_ context.Context, command []byte) ([]byte, error) {
	c.got = append(c.got, command)
	return c.answer(command), nil
}

// Exchange makes the filter a terminal.Relay.
func (p *passportOnly) Exchange(ctx context.Context, commands [][]byte) (answers [][]byte, _ error) {
	for _, command := range commands {
		answer, err := p.Transmit(ctx, command)
		if err != nil {
			return nil, err
		}
		answers = append(answers, answer)
	}
	return answers, nil
}

// countedRelay counts the commands that a node sends.
type countedRelay struct {
	terminal.Relay
	sent int
}

func (r *countedRelay) Exchange(ctx context.Context, commands [][]byte) ([][]byte, error) {
	r.sent += len(commands)
	return r.Relay.Exchange(ctx, commands)
}

func TestEveryCommandForAPassportPasses(t *testing.T) {
	issuer, err := testissuer.New(testissuer.Options{})
	require.NoError(t, err)
	mrz := terminal.Access{Number: "L898902C3", Birth: "740812", Expiry: "120415"}
	for name, c := range map[string]struct {
		document testissuer.Document
		access   terminal.Access
		proof    chip.Proof
	}{
		"BAC and AA":  {testissuer.Document{}, mrz, chip.ActiveAuthentication},
		"BAC and CA":  {testissuer.Document{Passive: true, ChipAuthentication: true}, mrz, chip.ChipAuthentication},
		"PACE and CA": {testissuer.Document{Passive: true, PACE: true, ChipAuthentication: true}, mrz, chip.ChipAuthentication},
		"PACE-CAM":    {testissuer.Document{Passive: true, CAM: true}, terminal.Access{CAN: "123456"}, chip.PACECAM},
	} {
		c.document.MRZ = []string{"P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"}
		c.document.Portrait = append([]byte("\xff\xd8\xff\xe0"), make([]byte, 40_000)...) // beyond the offsets of the even READ BINARY
		files, err := issuer.Issue(c.document)
		require.NoError(t, err)
		for _, size := range []int{256, maxAnswer} {
			passport, err := simulated.New(files, simulated.Options{CAN: c.access.CAN})
			require.NoError(t, err)
			card, nonce := &testCard{answer: passport.Transmit}, []byte("12345678")
			relay := &countedRelay{Relay: &passportOnly{Card: card}}
			read, err := terminal.Read(t.Context(), relay, terminal.Options{Access: c.access, MaxAnswer: size, Nonce: nonce})
			require.NoError(t, err, name)
			assert.Len(t, card.got, relay.sent, "%s: the commands that have reached the chip", name)
			assert.Equal(t, c.proof, chip.Verify(read, issuer.Anchors(), nonce).Proof, "%s: the proof", name)
		}
	}
}

func TestANodeLearnsThatACardIsNoPassport(t *testing.T) {
	bankCard := &passportOnly{Card: &testCard{answer: func([]byte) []byte { return []byte{0x6a, 0x82} }}}
	_, err := terminal.Read(t.Context(), bankCard, terminal.Options{Access: terminal.Access{CAN: "123456"}})
	assert.ErrorIs(t, err, terminal.ErrNoPassport)
}

const (
	selectPassport = "00a4040c07a0000002471001"
	openByBAC      = selectPassport + " 0084000008 0082000001aa28"
	beginPACE      = "0022c1a40f800a04007f00070202040202830102"
)

func commandsOf(t testing.TB, text string) (all [][]byte) {
	t.Helper()
	for _, one := range strings.Fields(text) {
		command, err := hex.DecodeString(one)
		require.NoError(t, err)
		all = append(all, command)
	}
	return all
}

// The card would do anything, and only the last command of each case must not reach it.
func TestOtherCommandsDoNotReachTheCard(t *testing.T) {
	for name, commands := range map[string]string{
		"the directory of payment applications": "00a404000e325041592e5359532e444446303100",
		"a payment application":                 selectPassport + " 00a4040007a0000000041010",
		"a part of the passport's name":         "00a4040c05a000000247",
		"a payment's record":                    selectPassport + " 00b2010c00",
		"a payment's cryptogram":                openByBAC + " 80ae800001aa00",
		"another file of the master file":       "00a4020c022f02",
		"a file by its path":                    selectPassport + " 00a4080c04df01c000",
		"the file that is selected by default":  "00b0000000",
		"another file by its short name":        "00b0820000",
		"a PIN":                                 openByBAC + " 002000810431323334",
		"a protected PIN":                       openByBAC + " 0c20008103870101",
		"a signature":                           openByBAC + " 0c2a9e9a03870101",
		"the key of a signature":                openByBAC + " 0c2241b603870101",
		"an unprotected challenge":              openByBAC + " 0088000008010203040506070800",
		"a challenge for a closed card":         selectPassport + " 0c88000003870101",
		"a challenge after leaving":             openByBAC + " 00a4000c023f00 0c88000003870101",
		"writing":                               openByBAC + " 0cd6000003870101",
		"a key of an unknown card":              "0082000001aa28",
		"a key agreement without PACE":          "00860000027c0000",
		"PACE with the PIN":                     "0022c1a40f800a04007f00070202040202830103",
		"PACE with the PIN behind the number":   "0022c1a412800a04007f00070202040202830102830103",
		"PACE with rights":                      "0022c1a412800a04007f000702020402028301027f4c00",
		"protected PACE":                        beginPACE + " 00860000027c0000 0c22c1a403870101",
		"another logical channel":               "01a4040c07a0000002471001",
		"the reader's own command":              "ffca000000",
		"a wrong length":                        selectPassport + "aabb",
		"half a header":                         "00a4",
	} {
		all := commandsOf(t, commands)
		card := &testCard{answer: func([]byte) []byte { return []byte(statusOK) }}
		answers, err := (&passportOnly{Card: card}).Exchange(t.Context(), all)
		require.NoError(t, err, name)
		assert.Len(t, card.got, len(all)-1, "the commands that pass with %s", name)
		assert.Equal(t, statusRefused, string(answers[len(all)-1]), "the answer to %s", name)
	}
}

// A card that knows neither the passport's application nor PACE gets nothing but selections and the reading of EF.CardAccess.
func FuzzFilter(f *testing.F) {
	for _, seed := range []string{openByBAC, beginPACE + " 10860000027c0000 0c88000003870101", "00a4020c02011c 00b00000000100 00b09c0000"} {
		all := commandsOf(f, seed)
		f.Add(all[0], all[1], all[2])
	}
	f.Fuzz(func(t *testing.T, first, second, third []byte) {
		card := &testCard{answer: func(command []byte) []byte {
			if command[2] == selectByName || command[1] == manageEnvironment {
				return []byte{0x6a, 0x82}
			}
			return []byte(statusOK)
		}}
		_, err := (&passportOnly{Card: card}).Exchange(t.Context(), [][]byte{first, second, third})
		require.NoError(t, err)
		for _, command := range card.got {
			isHarmless := command[0] == classPlain && slices.Contains([]byte{selectFile, readBinary, manageEnvironment}, command[1])
			assert.True(t, isHarmless, "%x has reached the card", command)
		}
	})
}
