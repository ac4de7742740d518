package ruleset

import (
	"slices"
	"strings"

	"gatehouse/engine"
	"gatehouse/engine/document"
)

// Names of the signals about a wallet's presentation. A session with pictures of a document has none.
const (
	WalletIssuer    = "document.wallet.issuer"
	WalletAuthentic = "document.wallet.authentic"
	WalletKey       = "document.wallet.key"
	WalletRequest   = "document.wallet.request"
	WalletStatus    = "document.wallet.status"
	WalletPortrait  = "document.wallet.portrait"
	WalletComplete  = "document.wallet.complete"

	walletPrefix = "document.wallet."
)

// Names of the signals that say what is proven. They follow from the others, so only rules see them, and only if they pass.
const (
	BeyondPrint = "proof.beyond_print"
	ProofFace   = "proof.face"
)

// UnknownNationality is ICAO's code for a nationality that is not specified.
const UnknownNationality = "XXX"

func (r *Rules) isOfWallet() bool { return r.attributes.DocumentType == document.PID }

// forWallet returns a copy of r without the rules about pictures that a wallet's session does not have, or else r.
func (r *Rules) forWallet(signals []engine.Signal) *Rules {
	if !r.isOfWallet() {
		return r
	}
	own := *r
	own.ofWallet = signals
	return own.withoutAbsent()
}

// lacksInWallet reports whether a signal is about a document or its portrait, and the wallet's credential has given no cause for it.
func (r *Rules) lacksInWallet(signal string) bool {
	isOfDocument := strings.HasPrefix(signal, "document.") && !strings.HasPrefix(signal, walletPrefix)
	isOfPortrait := slices.Contains([]string{PossibleFace, Match, NotDocument}, signal)
	return (isOfDocument || isOfPortrait) && findSignal(r.ofWallet, signal).Name == ""
}
