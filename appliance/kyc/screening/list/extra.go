package list

import (
	"crypto/sha256"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// Extras are the names and numbers that only Mapping.Extras reads. Each extends its entry's hash, so that the
// customers are rescreened against exactly the entries that gain one.

func (b *builder) readsExtras() bool { return b.mapping != nil && b.mapping.Extras }

func (e *Entry) extendSum(text string) { e.Sum = sha256.Sum256(append(e.Sum[:], text...)) }

func (b *builder) addExtraName(e *Entry, text string, weak bool) {
	text = table.Clean(text)
	if !b.readsExtras() || text == "" || len(e.Names) >= maxParts || slices.ContainsFunc(e.Names, func(n Name) bool { return n.Text == text }) {
		return
	}
	e.addName(text, weak)
	e.extendSum(text)
}

func (b *builder) addExtraNumber(e *Entry, kind, number string) {
	number = table.Clean(number)
	known := func(d Document) bool { return d.Number == number }
	if !b.readsExtras() || number == "" || len(e.Documents) >= maxParts || slices.ContainsFunc(e.Documents, known) {
		return
	}
	e.addDocument(kind, number, "")
	e.extendSum(number)
}

// addRegistrations adds a field that may hold several numbers, as in "OGRN 1027700000001, INN 7700000001".
func (b *builder) addRegistrations(e *Entry, text string) {
	const shortest = 7 // anything shorter may be one group of a number
	for _, item := range splitItems(text) {
		b.addExtraNumber(e, "Registration", item)
		for _, number := range numbersInProse(item) {
			if len(number) >= shortest {
				b.addExtraNumber(e, "Registration", number)
			}
		}
	}
}

// An equal number is a certain hit, so a number in a sentence counts only if its form or its label says what it is.
var (
	// proseWallet matches hexadecimal, Bech32 and Base58 addresses.
	proseWallet    = regexp.MustCompile(`^(?:0x[0-9a-fA-F]{40,64}|(?:bc1|ltc1|bnb1|addr1|q)[02-9ac-hj-np-z]{30,100}|[1-9A-HJ-NP-Za-km-z]{32,106})$`)
	labelledNumber = regexp.MustCompile(`\b((?i:passport|identity card|identification|registration|company (?:number|no)|tax (?:number|no)|licen[cs]e|` +
		`fiscal code|folio mercantil|servicio militar nacional)|ID|IMO|MMSI|MSN|INN|OGRN|OKPO|TIN|VAT|FEIN|RTN|NUIT|USCCC?|BIK \(RU\))` +
		`(?:[ .:#)–-]+(?i:number|no|nr))?[ .:#)–-]+((?:[A-Z]{1,2} )?[A-Z0-9][A-Z0-9./-]*[A-Z0-9](?: \d{3,})*)\b`)
	labelledBankCode = regexp.MustCompile(`\b(?:SWIFT|BIC)(?i: code)?[ :]+([A-Z]{6}[A-Z0-9]{2}(?:[A-Z0-9]{3})?)\b`)
)

// addNumbersIn adds the wallets and the labelled numbers of a publisher's free text.
func (b *builder) addNumbersIn(e *Entry, text string) {
	if !b.readsExtras() {
		return
	}
	text = table.Clean(text)
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return isSeparator(r) && r != '/' }) { // no part of a URL is a wallet
		if proseWallet.MatchString(word) && strings.ContainsFunc(word, unicode.IsDigit) {
			b.addExtraNumber(e, walletLabel, word)
		}
	}
	for _, m := range labelledBankCode.FindAllStringSubmatch(text, maxParts) {
		b.addExtraNumber(e, bankCode, m[1])
	}
	for _, m := range labelledNumber.FindAllStringSubmatch(text, maxParts) {
		label, number := m[1], m[2]
		_, isDate := party.ParseDate(number)
		isPart := slices.ContainsFunc(e.Documents, func(d Document) bool { return strings.Contains(d.Number, number) })
		if len(number) > len("2006") && strings.ContainsFunc(number, unicode.IsDigit) && !isDate && !isPart && !proseDate.MatchString(number) {
			b.addExtraNumber(e, label, number)
		}
	}
}

func isSeparator(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }

// addProse adds a remark, and the numbers in it. A table repeats an entry's remarks in each row.
func (b *builder) addProse(e *Entry, text string) {
	// OpenSanctions has moved the numbers into properties, and its notes are often about other parties.
	if b.readsExtras() && b.list.Format != OpenSanctions && !strings.Contains(e.Remarks, text) {
		b.addNumbersIn(e, text)
	}
	e.addRemark(text)
}
