package trust

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/engine/chip"
)

// All stands for every item in Change.Remove. It works even if the store cannot be read.
const All = "all"

// Change says what to remove from a trust store, and then what to add.
type Change struct {
	Files []File
	// UIDAI says that the certificates in Files are UIDAI's, whatever their subject is.
	UIDAI bool
	// Wallet is AsIssuer, AsStatus or AsAccess if Files are for wallets, and otherwise empty.
	Wallet string
	// Roots and RootSHA256 pin the roots of the master lists in Files. Without them, the roots pinned before apply.
	Roots      []File
	RootSHA256 []string
	// Remove holds ids of items, and fingerprints of CSCAs to distrust.
	Remove []string

	// withoutStatusAnchors is set while a node may run the release before, which would trust nothing of a store with one.
	withoutStatusAnchors bool
}

// editor applies a Change to a copy of a version's content.
type editor struct {
	content
	now        time.Time
	roots      []*chip.Certificate
	pins       []string
	distrusted distrusts
}

// apply returns the changed set. A file that cannot be used is a problem that names it.
func (s *Set) apply(ctx context.Context, c Change, now time.Time) (*Set, error) {
	e := &editor{content: content{Format: format, Items: slices.Clone(s.Items), accessKey: s.accessKey}, now: now}
	if err := e.pinRoots(c); err != nil {
		return nil, err
	}
	for _, id := range c.Remove {
		if err := e.remove(s, id); err != nil {
			return nil, err
		}
	}
	var err error
	if e.distrusted, err = e.parseDistrusts(); err != nil {
		return nil, err
	}
	e.Items = slices.DeleteFunc(e.Items, func(item Item) bool { return item.Kind == MasterList && e.distrusted.find(item) != "" })
	if c.Files, err = e.addEntityLists(c); err != nil {
		return nil, err
	}
	if c.Wallet != "" {
		if err := e.addForWallets(c); err != nil {
			return nil, err
		}
		return e.addAll(ctx, nil, false)
	}
	var u unpacker
	for _, f := range c.Files {
		if err := u.add(f, false); err != nil {
			return nil, err
		}
	}
	return e.addAll(ctx, u.objects, c.UIDAI)
}

// addAll adds the CRLs last, because their CSCAs may arrive with them.
func (e *editor) addAll(ctx context.Context, all []object, uidai bool) (*Set, error) {
	var crls []object
	chains := map[string]bool{} // files with a certificate of UIDAI, whose other certificates are its issuers
	for _, o := range all {
		chains[o.Name] = chains[o.Name] || isUIDAI(o.Data)
	}
	for _, o := range all {
		var err error
		if isSignedData(o.Data) {
			err = e.addList(o)
		} else if _, notCRL := chip.ParseCRL(o.Data); notCRL == nil {
			crls = append(crls, o)
		} else if uidai && !chains[o.Name] || isUIDAI(o.Data) {
			err = e.addUIDAI(o)
		} else if !chains[o.Name] {
			err = e.addCSCA(o, notCRL)
		}
		if err = cmp.Or(ctx.Err(), e.skipOptional(o, err)); err != nil {
			return nil, err
		}
	}
	s, err := parseSet(e.content)
	if err != nil {
		return nil, err
	}
	for _, o := range crls {
		if err := cmp.Or(ctx.Err(), e.skipOptional(o, e.addCRL(o, s.cscas))); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(e.Items, compareIDs)
	return parseSet(e.content)
}

func compareIDs(a, b Item) int { return cmp.Compare(a.ID, b.ID) }

func (e *editor) skipOptional(o object, err error) error {
	if p := (*problem.Problem)(nil); o.optional && errors.As(err, &p) {
		e.Notes = append(e.Notes, "Skipped "+p.Detail)
		return nil
	}
	return err
}

func (e *editor) pinRoots(c Change) error {
	var u unpacker
	for _, f := range c.Roots {
		if err := u.add(f, false); err != nil {
			return err
		}
	}
	for _, text := range c.RootSHA256 {
		pin, ok := parseFingerprint(text)
		if !ok {
			return problem.New(problem.BadValue, "a root's SHA-256 fingerprint has 64 hexadecimal digits").WithField("root_sha256")
		}
		e.pins = append(e.pins, pin)
	}
	if len(c.Roots)+len(c.RootSHA256) == 0 {
		for _, item := range e.Items {
			if item.Root != nil {
				u.objects = append(u.objects, object{File: File{item.ID, item.Root}})
			}
		}
	}
	for _, o := range u.objects {
		root, err := chip.ParseCertificate(o.Data)
		if err != nil {
			return refuse(o.Name, "the root is not a certificate: %v", err).WithField("root")
		}
		if len(e.pins) > 0 && !slices.Contains(e.pins, root.Fingerprint()) {
			return refuse(o.Name, "the root's SHA-256 is %s, which is not the given one", root.Fingerprint()).WithField("root")
		}
		e.roots = append(e.roots, root)
	}
	return nil
}

// parseFingerprint accepts a SHA-256 as publishers print it, with colons or spaces.
func parseFingerprint(text string) (string, bool) {
	b, err := hex.DecodeString(strings.Join(strings.Fields(strings.ReplaceAll(text, ":", "")), ""))
	return hex.EncodeToString(b), err == nil && len(b) == sha256.Size
}

func (e *editor) remove(s *Set, id string) error {
	if id == All {
		e.Items = nil
		return nil
	}
	if slices.ContainsFunc(s.Items, func(o Item) bool { return o.ID == id }) {
		e.Items = slices.DeleteFunc(e.Items, func(o Item) bool { return o.ID == id })
		return nil
	}
	if strings.HasPrefix(id, statusPrefix+"-") {
		return problem.New(problem.BadValue, "a status list cannot be removed, or an older one could take its place").WithField("remove").
			WithAdvice("stop pushing it, and it is dropped once it is stale; it stops counting at once if you remove its anchor")
	}
	sum, _ := parseFingerprint(id)
	c := s.findCertificate(sum)
	if c == nil {
		return problem.New(problem.BadValue, "the trust store has no item and no CSCA %.80q", id).WithField("remove").
			WithAdvice("give the id of an item, or the whole SHA-256 fingerprint of a CSCA")
	}
	if by := s.distrusted.find(certificateItem(CSCA, c)); by != "" && slices.ContainsFunc(e.Items, func(o Item) bool { return o.ID == by }) {
		e.Notes = append(e.Notes, fmt.Sprintf("The key of %s is already distrusted by %s", clean(c.Subject), by))
		return nil
	}
	return e.put(id, certificateItem(Distrusted, c))
}

// put adds an item, or replaces an older one with its id.
func (e *editor) put(file string, item Item) error {
	item.Name, item.Country, item.Issued, item.Expires = clean(item.Name), clean(item.Country), item.Issued.UTC(), item.Expires.UTC()
	i := slices.IndexFunc(e.Items, func(o Item) bool { return o.ID == item.ID })
	switch {
	case (item.Kind == MasterList || item.Kind == CRL) && item.Issued.After(e.now.Add(24*time.Hour)):
		return refuse(file, "the %s is dated %s, in the future", item.Kind.Label(), item.Issued.Format(time.DateOnly)).WithAdvice("check the server's clock")
	case i < 0 && len(e.Items) == MaxFiles:
		return refuse(file, "the trust store is full: it has %d items", MaxFiles).WithAdvice("remove items that are no longer needed")
	case i < 0:
		e.Items = append(e.Items, item)
	case item.Issued.Before(e.Items[i].Issued):
		return refuse(file, "the %s of %s is older than %s of %s", item.Kind.Label(), item.Issued.Format(time.RFC3339), item.ID,
			e.Items[i].Issued.Format(time.RFC3339)).WithAdvice("import the current file; to go back on purpose, remove " + item.ID + " first")
	default:
		e.Items[i] = item
	}
	return nil
}

// isSignedData reports whether der begins like a CMS SignedData, as a master list does.
func isSignedData(der []byte) bool {
	return bytes.Contains(der[:min(len(der), 20)], []byte("\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"))
}

func (e *editor) addList(o object) error {
	// The search ends at the nearest root, so a distrusted key on the way to a pinned root is reported as the root.
	l, err := chip.ParseMasterList(o.Data, slices.Concat(e.distrusted.certificates(), findPinned(o.Data, e.pins), e.roots))
	if errors.Is(err, chip.ErrUnknownCSCA) {
		return refuse(o.Name, "the master list does not chain to a pinned root: %v", err).
			WithAdvice("give the publisher's root certificate or its SHA-256 fingerprint, from a source other than the list")
	}
	if err != nil {
		return refuse(o.Name, "the master list cannot be used: %v", err).WithAdvice("download it again")
	}
	item := Item{ID: newID("list", l.Root.Country, ""), Kind: MasterList, Name: l.Signer.Subject, Country: l.Root.Country, SHA256: sumOf(o.Data),
		Issued: cmp.Or(l.SigningTime, l.Signer.NotBefore), Count: len(l.CSCAs), Root: l.Root.Raw, RootName: clean(l.Root.Subject),
		RootSHA256: l.Root.Fingerprint(), Links: linksOf(l)}
	if by := e.distrusted.find(item); by != "" {
		return refuse(o.Name, "the master list chains to the distrusted key of %s", l.Root.Subject).WithAdvice(undoAdvice(by))
	}
	item.Expires = item.Issued.Add(listLifetime)
	for _, c := range l.CSCAs {
		item.DER = append(item.DER, c.Raw)
	}
	for _, d := range l.Defects {
		item.Defects = append(item.Defects, clean(fmt.Sprintf("%s: %v", cmp.Or(d.Subject, fmt.Sprintf("entry %d", d.Index)), d.Err)))
	}
	return e.put(o.Name, item)
}

// findPinned returns the certificates inside an unverified list that have one of the fingerprints. It only hashes
// what begins like a version 3 certificate, so that nothing else of the list is believed.
func findPinned(list []byte, pins []string) (found []*chip.Certificate) {
	const header = 8 // two sequences with lengths of two bytes precede the version
	for at := header; len(pins) > 0 && at < len(list); {
		i := bytes.Index(list[at:], []byte("\xa0\x03\x02\x01\x02"))
		if i < 0 {
			break
		}
		start := at + i - header
		end := start + 4 + int(binary.BigEndian.Uint16(list[start+2:]))
		if at += i + 1; !bytes.HasPrefix(list[start:], []byte{0x30, 0x82}) || end > len(list) || end < at {
			continue
		}
		if at = end; slices.Contains(pins, sumOf(list[start:end])) {
			if c, err := chip.ParseCertificate(list[start:end]); err == nil {
				found = append(found, c)
			}
		}
	}
	return found
}

func (e *editor) addCSCA(o object, notCRL error) error {
	c, err := chip.ParseCertificate(o.Data)
	if err != nil {
		return refuse(o.Name, "it is neither a certificate (%v) nor a CRL (%v)", err, notCRL)
	}
	if err := c.CheckCSCA(); err != nil {
		return refuse(o.Name, "%s cannot be a CSCA: %v", c.Subject, err).
			WithAdvice("import the state's CSCA certificate, not a document signer's; for a wallet's issuer, say so with --wallet issuer")
	}
	item := certificateItem(CSCA, c)
	if by := e.distrusted.find(item); by != "" { // no refusal, so that a script can still repeat its import
		e.Notes = append(e.Notes, fmt.Sprintf("Skipped %s: the key of %s is distrusted; %s", clean(o.Name), clean(c.Subject), undoAdvice(by)))
		return nil
	}
	return e.put(o.Name, item)
}

func certificateItem(kind Kind, c *chip.Certificate) Item {
	return Item{ID: newID(string(kind), c.Country, c.Fingerprint()), Kind: kind, Name: c.Subject, Country: c.Country, SHA256: c.Fingerprint(),
		Issued: c.NotBefore, Expires: c.NotAfter, Count: 1, DER: [][]byte{c.Raw}}
}

func isUIDAI(der []byte) bool {
	c, err := x509.ParseCertificate(der)
	return err == nil && slices.ContainsFunc(c.Subject.Organization, func(o string) bool {
		return strings.EqualFold(o, "UIDAI") || strings.EqualFold(o, "Unique Identification Authority of India")
	})
}

func (e *editor) addUIDAI(o object) error {
	c, err := x509.ParseCertificate(o.Data)
	if err != nil {
		return refuse(o.Name, "the certificate cannot be read: %v", err)
	}
	if key, ok := c.PublicKey.(*rsa.PublicKey); !ok || key.N.BitLen() < 2048 {
		return refuse(o.Name, "UIDAI signs with RSA keys of at least 2048 bits, and the certificate has none")
	}
	return e.put(o.Name, Item{ID: newID("uidai", "IN", sumOf(c.Raw)), Kind: UIDAI, Name: cmp.Or(c.Subject.CommonName, c.Subject.String()), Country: "IN",
		SHA256: sumOf(c.Raw), Issued: c.NotBefore, Expires: c.NotAfter, Count: 1, DER: [][]byte{c.Raw}})
}

// addCRL replaces only the CRL of the same key, because some states keep a separate one for each.
func (e *editor) addCRL(o object, cscas []*chip.Certificate) error {
	l, err := chip.ParseCRL(o.Data)
	if err != nil {
		return refuse(o.Name, "the CRL cannot be read: %v", err)
	}
	signer, err := l.Verify(cscas)
	if err != nil {
		return refuse(o.Name, "no trusted CSCA has signed the CRL of %s: %v", l.Issuer, err).WithAdvice("import its CSCA or a current master list with it")
	}
	return e.put(o.Name, Item{ID: newID("crl", signer.Country, sumOf(keyOf(signer))), Kind: CRL, Name: l.Issuer, Country: signer.Country, SHA256: sumOf(l.Raw),
		Issued: l.ThisUpdate, Expires: cmp.Or(l.NextUpdate, l.ThisUpdate.Add(crlLifetime)), Count: l.Len(), DER: [][]byte{l.Raw}})
}

func sumOf(b []byte) string { return fmt.Sprintf("%x", sha256.Sum256(b)) }

// newID returns an id that is easy to type, such as list-de or crl-fr-0123456789ab.
func newID(prefix, country, sum string) string {
	country = strings.Map(func(r rune) rune {
		if r < 'a' || r > 'z' {
			return 'x'
		}
		return r
	}, strings.ToLower(country))
	return strings.TrimSuffix(fmt.Sprintf("%s-%.3s-%.12s", prefix, country, sum), "-")
}

// Load returns the trust that files give without a node. Their certificates are trusted as they are, so they are also
// the roots of the master lists among them. The certificates in uidai are UIDAI's.
func Load(ctx context.Context, files, uidai []File, now time.Time) (*Set, error) {
	e := &editor{content: content{Format: format}, now: now}
	var u unpacker
	for _, f := range files {
		if err := u.add(f, false); err != nil {
			return nil, err
		}
	}
	for _, o := range u.objects {
		if c, err := chip.ParseCertificate(o.Data); err == nil {
			e.roots = append(e.roots, c)
		}
	}
	s, err := e.addAll(ctx, u.objects, false)
	if err != nil || len(uidai) == 0 {
		return s, err
	}
	return s.apply(ctx, Change{Files: uidai, UIDAI: true}, now)
}
