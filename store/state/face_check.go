package state

import (
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// checkTemplates checks that each template belongs to a session or blocklist entry and has a matching
// enrolment.
func (c *checker) checkTemplates(tenant string) error {
	return c.EachRow(table.Templates, table.TenantPrefix(tenant), func(k, v []byte) error {
		t := &command.Template{}
		if ok, err := c.Decode(table.Templates, k, v, t); !ok {
			return err
		}
		at, id := table.DescribeRow(table.Templates, k), string(k[len(tenant)+1:])
		want := &command.Enrolment{List: FaceListSubjects, Id: id, Model: t.Model, Second: t.Second.GetModel(), HasMeans: hasAllMeans(t)}
		if b := rule.LoadOrNil[command.Blocked](c, table.Blocked, tenant, id); b != nil {
			want.List, want.Subject = FaceListBlocklist, b.Subject
		} else if s := rule.LoadOrNil[command.Session](c, table.Sessions, tenant, id); s != nil {
			want.Subject = s.Subject
			if err := c.checkFaceList(at, tenant, s, t); err != nil {
				return err
			}
			if enrolmentTable(t.Enrolled) == table.Applicants {
				want.List = FaceListApplicants
			}
		} else {
			return c.AddFinding("session", at, "there is no such session or blocklist entry")
		}
		if err := c.Expect(t.Session == id, "enrolment", at, "the blocklist entry's key does not match its content"); err != nil {
			return err
		}
		e := rule.LoadOrNil[command.Enrolment](c, enrolmentTable(t.Enrolled), tenant, table.Uint64Key(t.Enrolled))
		return c.Expect(e != nil && proto.Equal(e, want), "enrolment", at, "the template's enrolment %d is missing or belongs to another template", t.Enrolled)
	})
}

// checkFaceList checks that a face is in the list that matches its session's outcome.
func (c *checker) checkFaceList(at, tenant string, s *command.Session, t *command.Template) error {
	if enrolmentTable(t.Enrolled) == table.Applicants {
		if awaitsPromotion(c, s) {
			return nil
		}
		if err := c.Expect(!hasCustomerFace(s), "enrolment", at, "the session was approved, but the face is in the applicants list"); err != nil {
			return err
		}
		u := rule.LoadOrNil[command.Subject](c, table.Subjects, tenant, s.Subject)
		keptForCase := HasUndecidedCase(s) && !rule.IsLegacy(c, sinceRuleFixes)
		return c.Expect(c.Get(table.Deadlines, faceDeadlineKey(tenant, t)) != nil || keptForCase || mayLackDeadline(c, u, s.Id),
			"enrolment", at, "the applicant's face has no deletion deadline")
	}
	return c.Expect(hasCustomerFace(s) || !isFaceMigrationDone(c), "enrolment", at, "the session was not approved, but the face is in the customers list")
}

func (c *checker) checkEnrolments(tenant string) error {
	return c.checkEnrolmentTable(table.Enrolments, tenant)
}

func (c *checker) checkApplicants(tenant string) error {
	return c.checkEnrolmentTable(table.Applicants, tenant)
}

func (c *checker) checkEnrolmentTable(of table.Table, tenant string) error {
	prefix := table.TenantPrefix(tenant)
	return c.EachRow(of, prefix, func(k, v []byte) error {
		at := table.DescribeRow(of, k)
		n, ok := table.ParseKeyNumber(k, len(prefix))
		if !ok {
			return c.AddFinding("row", at, "the enrolment's key has no number")
		}
		if err := c.Expect(enrolmentTable(n) == of, "enrolment", at, "the enrolment's number belongs to another list"); err != nil {
			return err
		}
		e := &command.Enrolment{}
		if ok, err := c.Decode(of, k, v, e); !ok {
			return err
		}
		t := rule.LoadOrNil[command.Template](c, table.Templates, tenant, e.Id)
		return c.Expect(t != nil && t.Enrolled == n, "enrolment", at, "the enrolment has no matching template")
	})
}

func (c *checker) checkRemovals(tenant string) error {
	prefix := table.TenantPrefix(tenant)
	return c.EachRow(table.Removals, prefix, func(k, v []byte) error {
		if ok, err := c.Decode(table.Removals, k, v, &command.Enrolment{}); !ok {
			return err
		}
		at := table.DescribeRow(table.Removals, k)
		enrolled, ok := table.ParseKeyNumber(k, len(prefix)+8)
		if !ok {
			return c.AddFinding("row", at, "the removal's key has no entry index or enrolment number")
		}
		earliest := enrolled + 1
		if enrolmentTable(enrolled) == table.Applicants { // one entry may raise a hit and withdraw it
			earliest = (enrolled - firstApplicant) / applicantsPerEntry
		}
		if err := c.Expect(earliest <= binary.BigEndian.Uint64(k[len(prefix):]), "enrolment", at, "the face was removed before it was enrolled"); err != nil {
			return err
		}
		return c.Expect(c.Get(enrolmentTable(enrolled), table.Key(tenant, table.Uint64Key(enrolled))) == nil,
			"enrolment", at, "the removed enrolment is still there")
	})
}

func (c *checker) checkBlocklist(tenant string) error {
	return c.EachRow(table.Blocked, table.TenantPrefix(tenant), func(k, v []byte) error {
		b := &command.Blocked{}
		if ok, err := c.Decode(table.Blocked, k, v, b); !ok {
			return err
		}
		at := table.DescribeRow(table.Blocked, k)
		u := rule.LoadOrNil[command.Subject](c, table.Subjects, tenant, b.Subject)
		for _, e := range []struct {
			ok   bool
			what string
		}{
			{string(table.Key(b.Tenant, b.Id)) == string(k), "the blocklist entry's key does not match its content"},
			{u != nil && u.ErasedNs == 0 && u.Blocked == b.Id, "the blocklist entry's subject is missing, erased or belongs to another entry"},
			{c.Get(table.Templates, k) != nil, "the blocklist entry's template is missing"},
		} {
			if err := c.Expect(e.ok, "blocklist", at, "%s", e.what); err != nil {
				return err
			}
		}
		return c.checkEvidence(tenant, b.Id, BlockedEvidence(b))
	})
}
