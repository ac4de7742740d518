package screening

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/command"
)

// Category says why a party is listed, and so whether a true match can become a customer.
type Category string

// These are the categories. Only a true match of Sanctions can never be approved.
const (
	Sanctions    Category = "sanctions"
	AdverseMedia Category = "adverse_media" // any other reason on a published list
	Own          Category = "own"           // any other reason on a list of the bank
	PEP          Category = "pep"
)

// CategoryOf returns the category of an entry. An entry with several reasons has the most serious one.
func CategoryOf(e *list.Entry) Category {
	c, _ := categoriseEntry(e)
	return c
}

// categoriseEntry returns the category of an entry, and whether it is politically exposed.
func categoriseEntry(e *list.Entry) (c Category, exposed bool) {
	c, exposed = categorise(e.Programs, e.Own)
	if e.Adverse {
		c = AdverseMedia
	}
	return c, exposed
}

// Reason returns the reason code of a case about an alert of this category.
func (c Category) Reason() string {
	switch c {
	case PEP:
		return ruleset.PEPReason
	case AdverseMedia:
		return ruleset.AdverseMediaReason
	}
	return HitReason
}

// Reason returns the reason code of the most serious open alert.
func (r *Result) Reason() string {
	reason := PEP.Reason()
	for _, h := range r.Hits {
		if h.IsOpenAlert() && h.Category != PEP && reason != HitReason {
			reason = h.Category.Reason()
		}
	}
	return reason
}

// CountCategory counts the alerts of a category that were not judged false positives. For PEP, it includes the
// politically exposed entries of other categories, and is at least 1 for a confirmed PEP whose entry is gone.
func (r *Result) CountCategory(c Category) (n int) {
	for _, h := range r.Hits {
		if h.Alert && h.Judged != Other && (cmp.Or(h.Category, Sanctions) == c || c == PEP && h.PEP) {
			n++
		}
	}
	if c == PEP && r.KnownPEP {
		return max(n, 1)
	}
	return n
}

// isPEP reports whether an entry is a PEP and nothing worse. Such entries have a threshold of their own.
func isPEP(e *list.Entry) bool { return CategoryOf(e) == PEP }

// categorise returns the category of an entry with these programs, and whether the entry is politically exposed,
// which a sanctioned one may be too.
func categorise(programs []string, own bool) (c Category, exposed bool) {
	switch {
	case slices.Contains(programs, string(PEP)): // the importers give this code to mere PEPs only
		return PEP, true
	case own:
		return categoriseText(strings.Join(programs, ";"))
	}
	return categoriseTopics(programs), slices.ContainsFunc(programs, list.IsPEPTopic)
}

// categoriseTopics reads the topics of OpenSanctions. Any other code means sanctions, so that a new programme
// is never taken for something milder.
func categoriseTopics(codes []string) Category {
	c := Sanctions
	for _, code := range codes {
		switch family, _, _ := strings.Cut(code, "."); {
		case code == "crime.terror":
			return Sanctions
		case family == "crime", family == "reg", code == "wanted", code == "debarment", code == "corp.disqual":
			c = AdverseMedia
		case !slices.Contains([]string{"role", "gov", "pol", "mil", "rel", "poi", "fin", "corp"}, family):
			return Sanctions
		}
	}
	return c
}

// These match what people type as a category, after foldWords. They cover English, German, French, Spanish,
// Italian, Portuguese and Russian.
var (
	deniedWords    = regexp.MustCompile(`\b(?:no|not|non|kein|keine|nicht)(?: an?)? (?:peps?\b|san[ck]tion\w*|adverse media)`)
	sanctionsWords = regexp.MustCompile(`san[ck]tion|sancion|sanzion|\bsanc(?:ao|oes)\b|санкц|embargo|terror|asset freez|\bsdn\b`)
	authorityWords = regexp.MustCompile(`\b(?:ofac|ofsi|seco|unsc)\b`)
	penaltyWords   = regexp.MustCompile(`\bfine[ds]?\b|penalt|debar|enforcement action|bu(?:ss|ß)geld|\b(?:amende|multa)s?\b|штраф`)
	adverseWords   = regexp.MustCompile(`advers|\bnegativ\w* ?(?:news|media|press|medien|nachricht)|\b(?:media|medias|presse|noticias|notizie|midia) negativ`)
	pepWords       = regexp.MustCompile(`\b(?:peps?|p e p|ppe|rca)\b|\bpoliti\w* (?:expos|expon|expuest|espost)|\b(?:expuest|expost)\w* politi|пдл`)
)

// categoriseText reads the category column of a bank's own list, whose values are separated by semicolons.
func categoriseText(text string) (c Category, exposed bool) {
	found := map[Category]bool{}
	for value := range strings.SplitSeq(text, ";") {
		words := strings.TrimSpace(deniedWords.ReplaceAllString(foldWords(value), ""))
		pep := pepWords.MatchString(words)
		switch exposed = exposed || pep; {
		case sanctionsWords.MatchString(words), authorityWords.MatchString(words) && !penaltyWords.MatchString(words):
			found[Sanctions] = true
		case adverseWords.MatchString(words):
			found[AdverseMedia] = true
		case !pep && words != "":
			found[Own] = true
		}
	}
	for _, c := range []Category{Sanctions, AdverseMedia, Own} {
		if found[c] {
			return c, exposed
		}
	}
	if exposed {
		return PEP, true
	}
	return Own, false
}

// foldWords returns the words of text in lower case and without accents, separated by single spaces.
func foldWords(text string) string {
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r), r == '\'', r == '’':
			return -1
		case unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return ' '
	}, norm.NFKD.String(text))), " ")
}

// classify completes hits for display and for decisions: it derives the category of those that an earlier
// release stored, and groups all of them.
func (s *Service) classify(tenant string, hits []Hit) error {
	GroupHits(hits)
	if !slices.ContainsFunc(hits, func(h Hit) bool { return h.Category == "" }) {
		return nil
	}
	lists, err := s.loadLists(tenant)
	for i := range hits {
		if h := &hits[i]; h.Category == "" {
			h.Category, h.PEP = categorise(h.Programs, isOwnList(lists, h))
		}
	}
	return err
}

// isOwnList reports whether a hit is from a list of the bank. If its version is gone, the list's active version
// decides. A list that is gone counts as a publisher's, which is the stricter reading.
func isOwnList(lists []*command.List, h *Hit) bool {
	i := slices.IndexFunc(lists, func(l *command.List) bool { return l.Name == h.List })
	if i < 0 {
		return false
	}
	v := lists[i].Active
	if lists[i].Before.GetId() == h.Version {
		v = lists[i].Before
	}
	return list.Format(v.GetFormat()) == list.Own
}
