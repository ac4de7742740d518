package auditlog

import (
	"regexp"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/sample"
	"gatehouse/store/audit/trust"
)

// noncePattern keeps free text out of nonces, because they are stored unencrypted in the audit log.
var noncePattern = regexp.MustCompile(`^[A-Za-z0-9_.+/=:-]{8,128}$`)

// ParseRequest checks a request for a bundle of a log. It returns the name of the log's epoch, and the range to export from it.
func (s *Service) ParseRequest(c access.Caller, log string, in *api.AuditRange) (name string, r Range, err error) {
	if r, err = parseRange(in); err != nil {
		return "", r, err
	}
	if in.Recipient != nil {
		if r.Recipient, err = parseRecipient(c, *in.Recipient); err != nil {
			return "", r, err
		}
	}
	if in.Sample == nil {
		name, err = s.SelectEpoch(log, opt.Value(in.Cluster), in.Epoch)
		return name, r, err
	}

	if r.Sample, err = parseSample(in); err != nil {
		return "", r, err
	}
	name, err = s.SelectOrigin(log, r.Sample.Log)
	return name, r, err
}

func parseRange(in *api.AuditRange) (Range, error) {
	r := Range{
		From:   in.From,
		To:     in.To,
		After:  opt.Value(in.After),
		Before: opt.Value(in.Before),
		Nonce:  opt.Value(in.Nonce),
		Names:  opt.Value(in.Names),
	}
	if in.Nonce != nil && !noncePattern.MatchString(r.Nonce) {
		return r, problem.New(problem.BadValue, "the nonce must have 8 to 128 characters: letters, digits or any of _.+/=:-").WithField("nonce")
	}
	if err := checkBound("from", in.From, "after", in.After); err != nil {
		return r, err
	}
	return r, checkBound("to", in.To, "before", in.Before)
}

// checkBound checks one end of a range, which is a size of the log, a time that fits an event's timestamp, or open.
func checkBound(sizeField string, size *int64, timeField string, at *time.Time) error {
	switch {
	case size != nil && at != nil:
		return problem.New(problem.BadValue, "use either a size or a time, not both").WithField("from")
	case size != nil && (*size < 0 || *size > audit.MaxSize):
		return problem.New(problem.BadValue, "%s must be a size of the log", sizeField).WithField(sizeField)
	case at != nil && (at.UTC().Year() < 1970 || at.UTC().Year() > 2261):
		return problem.New(problem.BadValue, "%s must be a time between 1970 and 2261", timeField).WithField(timeField)
	}
	return nil
}

// parseRecipient reads the key of an auditor who gets personal data, if the caller may release any.
func parseRecipient(c access.Caller, key string) (*bundle.Recipient, error) {
	recipient, err := bundle.ParseRecipient(string(trust.PlainText([]byte(key))))
	switch {
	case err != nil:
		return nil, problem.New(problem.BadValue, "%v", err).WithField("recipient")
	case c.Purpose == "":
		return nil, problem.New(problem.BadValue, "disclosing personal data requires a Purpose header").WithField("Purpose")
	case !c.HasRole(access.Compliance):
		return nil, problem.New(problem.Forbidden, "disclosures require the role compliance").WithField("recipient")
	}
	return recipient, nil
}

func parseSample(in *api.AuditRange) (*sample.Request, error) {
	hasRange := opt.Value(in.From) != 0 || in.To != nil || in.After != nil || in.Before != nil || in.Epoch != nil || in.Cluster != nil
	switch {
	case in.Recipient == nil:
		return nil, problem.New(problem.BadValue, "a sample needs the auditor's key as its recipient").WithField("recipient")
	case hasRange || in.Nonce != nil || in.DeletedTenant != nil:
		return nil, problem.New(problem.BadValue, "the request for a sample sets the log, the range and the nonce, so leave those out").WithField("sample")
	}

	r, err := sample.ParseRequest(trust.PlainText([]byte(*in.Sample)))
	if err != nil {
		return nil, problem.New(problem.BadValue, "%v", err).WithField("sample").WithAdvice("ask the auditor to correct it")
	}
	return r, nil
}
