package person_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/person"
)

const born, bornLater = "1974-08-12", "1988-03-27"

// entry returns an approval with a selfie, whose document has the session's name as its index.
func entry(session, name, birth string, changes ...func(*person.Entry)) *person.Entry {
	e := &person.Entry{Session: session, Names: true, Face: person.Selfie, Documents: [][]byte{[]byte(session)}}
	e.Facts = person.Facts{Name: name, Birth: birth, Spellings: []person.Identity{person.NewIdentity(name, birth)}, Pictures: []string{session}}
	for _, change := range changes {
		change(e)
	}
	return e
}

func byTwo(e *person.Entry)    { e.AcceptedBy = person.TwoPeople }
func revoked(e *person.Entry)  { e.RevokedBy = person.OnePerson }
func replaced(e *person.Entry) { e.Replaced = true }
func portrait(e *person.Entry) { e.Face = person.Portrait }
func file(e *person.Entry)     { e.FromFile, e.Face = true, person.NoFace }

func propose(r person.Record, e *person.Entry, similarity person.Similarity) *person.Proposal {
	p := &person.Proposal{Entry: *e, Claims: [][]person.Identity{e.Spellings}, Read: e.Spellings, Similarity: similarity}
	if similarity != person.NotCompared {
		p.ComparedWith = r.Faces()[0]
	}
	return p
}

func TestWhoAcceptsAChange(t *testing.T) {
	anna := func(changes ...func(*person.Entry)) *person.Entry {
		return entry("first", "Anna Berg", born, changes...)
	}
	again := func(changes ...func(*person.Entry)) *person.Entry { return entry("new", "Anna Berg", born, changes...) }
	married := entry("second", "Anna Holm", born)
	renamedFile := entry("first", "Bea Holm", born, file, func(e *person.Entry) { e.First = anna().Spellings })
	marriedByTwo, withdrawn := entry("second", "Anna Holm", born, byTwo), entry("second", "Anna Berg", born, byTwo, revoked)
	other := entry("new", "Anna Holm", bornLater)
	oldPassport := again(func(e *person.Entry) { e.Documents = anna().Documents })

	for name, c := range map[string]struct {
		record     person.Record
		proposal   *person.Entry
		similarity person.Similarity
		want       person.Approvers
	}{
		"a new person":                      {nil, anna(), person.NotCompared, person.Rules},
		"a further document":                {person.Record{anna()}, again(), person.Same, person.Rules},
		"an accepted passport's older name": {person.Record{anna(), married}, oldPassport, person.Same, person.Rules},
		"the first face of a file":          {person.Record{anna(file)}, again(), person.NotCompared, person.Rules},
		"the first face beside a portrait":  {person.Record{anna(portrait)}, again(), person.Doubtful, person.Rules},
		"an old portrait":                   {person.Record{anna()}, again(portrait), person.Doubtful, person.Rules},

		"the name":                  {person.Record{anna()}, married, person.Same, person.OnePerson},
		"the date of birth":         {person.Record{anna()}, entry("new", "Anna Berg", bornLater), person.Same, person.OnePerson},
		"a name that was revoked":   {person.Record{anna(), entry("second", "Anna Holm", born, revoked)}, married, person.Same, person.OnePerson},
		"the date after two's name": {person.Record{anna(), marriedByTwo}, other, person.Same, person.OnePerson},

		"both":                           {person.Record{anna()}, other, person.Same, person.TwoPeople},
		"both in turn":                   {person.Record{anna(), married}, other, person.Same, person.TwoPeople},
		"another face":                   {person.Record{anna()}, again(), person.Different, person.TwoPeople},
		"a doubtful face":                {person.Record{anna()}, again(), person.Doubtful, person.TwoPeople},
		"another portrait":               {person.Record{anna()}, again(portrait), person.Different, person.TwoPeople},
		"a face after the expiry":        {person.Record{anna()}, again(), person.NotCompared, person.TwoPeople},
		"a face after a revocation":      {person.Record{anna(revoked)}, again(), person.NotCompared, person.TwoPeople},
		"the face that two have retired": {person.Record{anna(replaced), withdrawn}, again(), person.NotCompared, person.TwoPeople},
		"a first face with another name": {person.Record{anna(file)}, married, person.NotCompared, person.TwoPeople},
		"a first face for a name alone":  {person.Record{entry("file", "Anna Berg", "", file)}, again(), person.NotCompared, person.OnePerson},
		"a first face after a renaming":  {person.Record{renamedFile}, entry("new", "Bea Holm", born), person.NotCompared, person.TwoPeople},
	} {
		changes := person.Compare(c.record, propose(c.record, c.proposal, c.similarity))
		assert.Equal(t, c.want, changes.Approvers(), "who accepts %s, which changes %v", name, changes)
	}
}

func TestWhoAwardsADocument(t *testing.T) {
	holder, stranger := entry("other", "Anna Berg", born), entry("other", "Otto Holm", bornLater)
	for name, c := range map[string]struct {
		holder person.Holder
		want   person.Approvers
	}{
		"the same face":                 {person.Holder{Entry: holder, Similarity: person.Same}, person.Rules},
		"another face":                  {person.Holder{Entry: holder, Similarity: person.Different}, person.TwoPeople},
		"a file with the same face":     {person.Holder{Entry: holder, IsImported: true, Similarity: person.Same}, person.OnePerson},
		"a file without a face":         {person.Holder{Entry: holder, IsImported: true, ByNumber: true}, person.TwoPeople},
		"a file with another face":      {person.Holder{Entry: holder, IsImported: true, ByNumber: true, Similarity: person.Different}, person.TwoPeople},
		"a stranger's identical number": {person.Holder{Entry: stranger, IsImported: true, ByNumber: true}, person.Rules},
	} {
		p := propose(nil, entry("new", "Anna Berg", born), person.NotCompared)
		p.Holders = []person.Holder{c.holder}
		assert.Equal(t, c.want, person.Compare(nil, p).Approvers(), "who accepts a document that is on file with %s", name)
	}
}

func TestRevokingUncoversNoOlderName(t *testing.T) {
	r := person.Record{entry("first", "Anna Berg", born), entry("second", "Anna Holm", born, revoked)}
	assert.Equal(t, "Anna Holm", r.Current().Name, "the name after its approval was revoked")

	r[1].Names = false
	assert.Equal(t, "first", r.Current().Session, "the source of the name, if the revoked approval has only repeated it")
}

func TestOnlyTwoPeopleRemoveANationality(t *testing.T) {
	of := func(code string) func(*person.Entry) {
		return func(e *person.Entry) { e.Nationalities, e.Names = []string{code}, false }
	}
	r := person.Record{entry("first", "Anna Berg", born, of("NLD")), entry("second", "Anna Berg", born, of("PAN"), revoked)}
	assert.Equal(t, []string{"NLD", "PAN"}, r.Nationalities(), "after one person's revocation")

	r[1].RevokedBy = person.TwoPeople
	assert.Equal(t, []string{"NLD"}, r.Nationalities(), "after that of two")
}
