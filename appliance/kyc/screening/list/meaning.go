package list

import (
	"crypto/sha256"
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/table"
)

// meaning is what OpenSanctions states about a party. It is read only with Mapping.Day.
type meaning uint8

const (
	asListed meaning = iota // nothing softens the party's topics and programmes
	adverse                 // a reason for caution, but no sanction that binds a bank
	exposed                 // a PEP and nothing worse
	penalty                 // adverse, although release 0.7.0 took its authority or programme for a sanction
)

func (b *builder) readsMeanings() bool { return b.mapping != nil && b.mapping.Day != "" }

// sumMeanings hashes the entries, and gives them their meanings, which are indexed alike. An entry's hash is the one that release
// 0.6.0 gave it unless its category differs, so that the judgements on it keep applying.
func (b *builder) sumMeanings(meanings []meaning) {
	for i, m := range meanings {
		if e := &b.list.Entries[i]; m != exposed && slices.Contains(e.Programs, pepProgram) {
			e.Programs = slices.DeleteFunc(slices.Clone(e.Programs), func(code string) bool { return code == pepProgram }) // they are shared
		}
	}
	b.sumContents()

	for i, m := range meanings {
		switch e := &b.list.Entries[i]; {
		case m == penalty && b.mapping.Provisional:
			b.list.Provisional = true
		case m == penalty:
			e.Programs = slices.DeleteFunc(slices.Clone(e.Programs), func(code string) bool { return code == unnamedProgramme }) // they are shared
			fallthrough
		case m == adverse:
			e.Adverse, e.Sum = true, SoftenedSum(e.Sum[:])
		case m == exposed && !slices.Contains(e.Programs, pepProgram):
			e.Programs, e.Sum = append(slices.Clip(e.Programs), pepProgram), SoftenedSum(e.Sum[:])
		}
	}
}

// SoftenedSum returns the hash of an entry that its publisher's statements take out of the sanctions, given its hash without them.
func SoftenedSum(sum []byte) [sha256.Size]byte {
	return sha256.Sum256(append([]byte("softened "), sum...))
}

// statement is the kind of thing that a topic or the title of a source says.
type statement int

const (
	forbids   statement = iota // also anything unknown
	describes                  // an occupation or a type of body
	holdsOffice
	ofInterest
	misconduct // its sources call their measures sanctions too
	penalised  // a kind of misconduct: fined, debarred, excluded or disqualified
	counterSanctioned
	linked
)

// statements is a set of statements.
type statements [linked + 1]bool

// statementOf reads a topic of FollowTheMoney 4.11.
func statementOf(topic string) statement {
	switch family, _, _ := strings.Cut(topic, "."); {
	case topic == "crime.terror":
		return forbids
	case family == "crime", topic == "wanted":
		return misconduct
	case family == "reg", topic == "debarment", topic == "corp.disqual":
		return penalised
	case IsPEPTopic(topic):
		return holdsOffice
	case family == "poi", topic == "role.oligarch":
		return ofInterest
	case topic == "sanction.counter":
		return counterSanctioned
	case topic == "sanction.linked":
		return linked
	case slices.Contains([]string{"role", "gov", "pol", "mil", "rel", "fin", "corp"}, family):
		return describes
	}
	return forbids
}

// IsPEPTopic reports whether a topic marks a present or former PEP, or a relative or close associate of one.
func IsPEPTopic(topic string) bool { return isPEPTopic(topic) || strings.HasPrefix(topic, "role.pep.") }

// addProgrammes gives a party whose topics alone would mean adverse media the programmes of its sanctions that are in force. The
// publisher repeats them on the party, but a file that does not must not be read more mildly.
func addProgrammes(e *Entry, sanctions []measure) {
	says := func(some ...statement) bool {
		return slices.ContainsFunc(e.Programs, func(code string) bool { return slices.Contains(some, statementOf(code)) })
	}
	if !says(misconduct, penalised) || says(forbids, counterSanctioned, linked) {
		return
	}
	for _, s := range sanctions {
		for _, code := range s.programmes {
			if code = strings.ToUpper(table.Clean(code)); !s.ended && !slices.Contains(e.Programs, code) {
				e.Programs = append(slices.Clip(e.Programs), code) // they are shared
			}
		}
	}
}

// meaningOfTopics reads the topics and programmes of a party with these sanctions. isRelated means that the publisher calls it
// no target.
func meaningOfTopics(e *Entry, sanctions []measure, isRelated bool) meaning {
	var says statements
	var programmes []string
	for _, code := range e.Programs {
		if code == strings.ToUpper(code) { // topics are in lower case
			programmes = append(programmes, code)
		} else if code != pepProgram {
			says[statementOf(code)] = true
		}
	}
	// Anything but a person may be linked by being owned: older exports lack the topic sanction.control.
	mayBeOwned := e.Kind != Person || e.Untyped
	says[misconduct] = says[misconduct] || says[penalised]

	switch {
	case says[forbids], says[linked] && mayBeOwned:
		return asListed
	case says[ofInterest] && mayBeOwned, !says.explains(programmes, sanctions):
		// The publisher files a penalty as a sanction too, under any authority and programme, but gives only a real one that topic.
		isFrozen := slices.ContainsFunc(sanctions, func(s measure) bool { return s.freezes && !s.ended })
		isFiledAsSanction := len(programmes) > 0 || says[counterSanctioned] || says[linked]
		if says[penalised] && isFiledAsSanction && !isFrozen {
			return penalty
		}
		return asListed
	case says[counterSanctioned], says[linked], says[misconduct] && len(programmes) > 0:
		return adverse
	case says[misconduct]:
		return asListed // such topics alone have always meant adverse media
	case says[holdsOffice]:
		return exposed
	case says[ofInterest], isRelated && !mayBeOwned, len(sanctions) > 0 && !slices.ContainsFunc(sanctions, func(s measure) bool { return !s.ended }):
		return adverse
	}
	return asListed
}

// explains reports whether each of a party's programmes and sanctions has ended, or is a counter-sanction.
func (says statements) explains(programmes []string, sanctions []measure) bool {
	isCounter := func(issuer string) bool { return says[counterSanctioned] && (issuer == "" || isCounterIssuer(issuer)) }
	binds := func(programme string) bool {
		issuer, _, _ := strings.Cut(programme, "-")
		return !isCounter(issuer)
	}
	for _, s := range sanctions {
		if !s.ended && (!isCounter(s.country) || slices.ContainsFunc(s.programmes, binds)) {
			return false
		}
	}

	for _, code := range programmes {
		hasEnded := slices.ContainsFunc(sanctions, func(s measure) bool { return s.ended && s.mayBeUnder(code) })
		if !hasEnded && binds(code) {
			return false
		}
	}
	return true
}

// isCounterIssuer reports whether a state's listings can be what the topic sanction.counter means. The topic belongs to
// the party and not to one listing, so it must not excuse a listing by any other state.
func isCounterIssuer(country string) bool {
	return slices.Contains([]string{"BY", "CN", "IR", "RU", "TR"}, country)
}

// These match the titles of the sources in targets.simple.csv, which has no topics.
var (
	officeSource = regexp.MustCompile(`(?i)\bpeps?\b|politically exposed|politician|world leaders|heads of (?:state|government|mission)|` +
		`parliament|legislat|congress|\bsenat(?:e|ors?)\b|assembly|deputies|representatives|house of (?:commons|lords|councill?ors)|` +
		`\b(?:bundestag|bundesrat|landtag|duma|knesset|sejm|seimas|saeima|riigikogu|riksdag|storting\w*|althing\w*|sabor|sabha|rada|abgeordnetenwatch)\b|` +
		`(?:federation|national|shura) council|committee of the regions|cabinet|ministers|governors|mayors|councill?ors|judges|judicia|ambassadors|` +
		`officials|declarations|government directory|enterprises leadership|\bplum\b|^wikidata persons in relevant categories$`)
	// penaltySource matches the sources of fines, debarments and exclusions, unless prohibitingSource does too.
	penaltySource     = regexp.MustCompile(`(?i)debar|exclusion|excluded|disqualif|ineligible|enforcement|penalt|\bfines\b|disciplinary`)
	prohibitingSource = regexp.MustCompile(`(?i)sanction|designat|\bsdn\b|freez|frozen|terror|embargo|export|\bitar\b|\baeca\b|\bddtc\b`)
	// neutralSource matches the databases that only add details to a party whom another source lists.
	neutralSource = regexp.MustCompile(`(?i)^wikidata$|opencorporates|\bgleif\b|\bpermid\b|` +
		`\begrul\b|(?:business|company|companies|commercial) regist(?:er|ry)|people with significant control`)
)

// classifySource returns what the title of a source says. The publisher's own name says nothing.
func classifySource(title string) statement {
	switch title = strings.ReplaceAll(title, "OpenSanctions", ""); {
	case penaltySource.MatchString(title) && !prohibitingSource.MatchString(title):
		return penalised
	case adverseSource.MatchString(title):
		return forbids
	case officeSource.MatchString(title):
		return holdsOffice
	case neutralSource.MatchString(title):
		return describes
	}
	return forbids
}
