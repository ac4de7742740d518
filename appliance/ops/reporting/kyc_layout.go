package reporting

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/state"
	"gatehouse/ui/document"
)

func (r *KYC) layOut() *document.Document {
	u := r.Customer
	d := r.newDocument("KYC report", cmp.Or(u.Name, "Name not read"), cmp.Or(r.Session, u.Subject), "Confidential.")
	add := func(title string, blocks ...document.Block) {
		d.Sections = append(d.Sections, document.Section{Title: title, Blocks: blocks})
	}
	if len(r.Sessions) > 0 {
		d.Summary = append(d.Summary, r.headline())
	}
	for _, match := range r.Screening.TrueMatches {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Bad, Title: match, Text: "See the screening history."})
	}
	if len(r.Blocklist) > 0 {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Bad, Title: "On the blocklist",
			Text: "The customer's face has been on the blocklist since " + formatTime(r.Blocklist[0].AddedAt) + "."})
	}
	if r.Screening.KnownPEP {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Warning, Title: "Politically exposed person", Text: "See the screening history."})
	}
	if slices.ContainsFunc(r.Holds, func(h Hold) bool { return h.End == "" }) {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Warning, Title: "Legal hold", Text: "Records of this customer must not be deleted."})
	}
	if r.Purpose == "subject_request" {
		d.Summary = append(d.Summary, document.Notice{Tone: document.Warning, Title: "Not for the customer",
			Text: "This report shows suspicions and screening alerts. The data copy is what answers a subject access request."})
	}
	d.Summary = append(d.Summary, r.facts())
	add("Customer", r.customerFacts())
	if r.Session == "" {
		add("Sessions", r.overview()...)
	}
	brief := map[string]bool{}
	for _, x := range r.Sessions {
		brief[x.ID] = x.brief
		parts := x.parts()
		if r.Session != "" {
			d.Sections = append(d.Sections, parts...)
			continue
		}
		blocks := []document.Block{x.outcome()}
		for _, p := range parts {
			blocks = append(append(blocks, document.Heading(p.Title)), p.Blocks...)
		}
		add(x.kind()+" of "+formatDay(x.CreatedAt), blocks...)
	}
	add("Screening history of the customer", r.Screening.blocks()...)
	add("Blocklist", blocklistTable(r.Blocklist))
	add("Legal holds", holdsTable(r.Holds))
	add("Audit log", trailBlocks(r.AuditLog, func(e Event) bool { return !brief[e.Session] })...)
	return d
}

// headline returns the outcome of the session that matters most: one in review, or else the newest decided one.
// An abandoned attempt must not hide an approval.
func (r *KYC) headline() document.Notice {
	i := slices.IndexFunc(r.Sessions, func(x *Session) bool { return x.State == state.InReview })
	isDecided := func(x *Session) bool { return x.State == state.Approved || x.State == state.Rejected }
	if i < 0 { // other kinds say less about the customer
		i = slices.IndexFunc(r.Sessions, func(x *Session) bool { return isDecided(x) && state.NeedsDocument(x.Kind) && state.NeedsSelfie(x.Kind) })
	}
	if i < 0 {
		i = slices.IndexFunc(r.Sessions, isDecided)
	}
	x := r.Sessions[max(i, 0)]
	n := x.outcome()
	if len(r.Sessions) > 1 {
		n.Title = fmt.Sprintf("%s of %s: %s", x.kind(), formatDay(x.CreatedAt), wording.State(x.State))
	}
	return n
}

func (r *KYC) customerFacts() document.Facts {
	u, source := r.Customer, ""
	if i := slices.IndexFunc(r.Sessions, func(x *Session) bool { return x.ID == u.Source }); i >= 0 {
		switch x := r.Sessions[i]; {
		case len(x.Corrections) > 0:
			source = "Entered or corrected by " + x.Corrections[len(x.Corrections)-1].By.String()
		case x.Monitored != nil:
			source = "From the bank's file, not verified here"
		default:
			source = "Read from the document"
		}
		source += " (session of " + formatDay(r.Sessions[i].CreatedAt) + ", " + wording.State(r.Sessions[i].State) + ")"
	}
	return facts(fact("Name", cmp.Or(u.Name, "No name has been read or entered")), fact("Date of birth", u.Birth), fact("Document number", u.Number),
		fact("Identity", source), fact("Bank's reference", u.Reference), code("Customer ID", u.Subject), code("Also on file as", strings.Join(u.Linked, "\n")),
		fact("On file since", formatTime(u.CreatedAt)), fact("Relationship", join(" since ", words(u.Relationship), formatDay(u.RelationshipSince))))
}

func (r *KYC) overview() []document.Block {
	t := table("The customer has no sessions.", "Started", "Session", "State")
	for _, x := range r.Sessions {
		t.Rows = append(t.Rows, []document.Text{document.Plain(formatTime(x.CreatedAt)), document.Code(x.ID),
			{Value: wording.Capitalise(wording.State(x.State)), Tone: x.outcome().Tone}})
	}
	if len(r.Sessions) <= maxFullSessions {
		return []document.Block{t}
	}
	return []document.Block{document.Paragraph(fmt.Sprintf("The newest %d of %d sessions, and the one that the identity is from, are shown in full. "+
		"The others lack pictures, passed checks and the list of their audit events: the report of each session has them.",
		maxFullSessions, len(r.Sessions))), t}
}

func (s *Screening) blocks() []document.Block {
	t := table("No alert has been raised.", "Event", "List entry", "Score", "Rationale")
	for _, e := range s.History {
		entry, score := document.Text{}, ""
		if e.List != "" {
			entry = entryText(e.Name, e.Category, e.List, e.Entry, e.Version)
		}
		if e.Score != 0 {
			score = fmt.Sprintf("%.2f", e.Score)
		}
		t.Rows = append(t.Rows, append([]document.Text{{Value: screening.DescribeEvent(e.Kind), Note: join(", ", formatTime(e.At), e.By.String())}, entry},
			plain(score, e.Rationale)...))
	}
	blocks := []document.Block{t, document.Heading("Lists active when this report was produced")}
	if len(s.Lists) > 0 && s.NotScreened != "" {
		blocks = append(blocks, document.Notice{Tone: document.Warning, Title: "Screening is incomplete", Text: wording.Sentence(s.NotScreened)})
	}
	return append(blocks, listsTable(s.Lists))
}

func entryText(name string, category screening.Category, list, entry, version string) document.Text {
	return document.Text{Value: name, Note: join(", ", wording.Capitalise(category.Label()), "list "+list, "entry "+entry, prefixed("version ", version))}
}

func listsTable(lists []screening.Source) document.Table {
	t := table("No screening list is active.", "List", "Version", "Published", "Entries")
	t.Columns[3].Numeric = true
	for _, l := range lists {
		t.Rows = append(t.Rows, append([]document.Text{document.Plain(l.List), document.Code(l.Version)},
			plain(cmp.Or(formatDay(l.Published), "Not stated"), strconv.FormatUint(l.Entries, 10))...))
	}
	return t
}

func blocklistTable(entries []Blocked) document.Table {
	t := table("No entry on the blocklist is from this customer's sessions.", "Added", "Reason", "Face from")
	for _, e := range entries {
		t.Rows = append(t.Rows, []document.Text{{Value: formatTime(e.AddedAt), Note: e.AddedBy.String()},
			{Value: cmp.Or(e.Reason, "The reason cannot be read"), Note: "Entry " + e.ID}, document.Code(e.Session)})
	}
	return t
}

func holdsTable(holds []Hold) document.Table {
	t := table("No legal hold has been placed.", "Covers", "Placed", "Reason", "Status")
	for _, h := range holds {
		status := document.Text{Value: "In force", Note: prefixed("until ", formatTime(h.Until)), Tone: document.Warning}
		if h.End != "" {
			status = document.Text{Value: words(h.End), Note: join(", ", formatTime(h.EndedAt), h.EndedBy.String())}
		}
		t.Rows = append(t.Rows, []document.Text{{Value: cmp.Or(h.Session, "The customer"), Code: h.Session != ""},
			{Value: formatTime(h.PlacedAt), Note: h.PlacedBy.String()}, document.Plain(cmp.Or(h.Reason, "Not shown")), status})
	}
	return t
}
