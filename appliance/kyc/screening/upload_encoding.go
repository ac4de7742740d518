package screening

import (
	"cmp"
	"context"
	"errors"
	"io"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/table"
	"gatehouse/store/command"
	"gatehouse/store/textfile/charset"
)

// CheckEncoding checks the parameter encoding of an upload.
func CheckEncoding(name string) error {
	if err := charset.Check(name); err != nil {
		return problem.New(problem.BadValue, "%v", err).WithField("encoding")
	}
	return nil
}

// SetEncoding names the encoding of a bank's own list. Without one, a text must be UTF-8 or have a byte order mark.
func (u *Upload) SetEncoding(name string) error {
	u.encoding = name
	return CheckEncoding(name)
}

// Open opens the first file as it was uploaded.
func (u *Upload) Open(ctx context.Context) (io.ReadCloser, error) {
	return u.firstFile().Open(ctx)
}

func (u *Upload) firstFile() list.File {
	return u.s.files(u.caller.Tenant, cmp.Or(u.unconverted, u.version), u.key)[0]
}

// decode refuses a bank's own list with bytes that do not decode. If its encoding was named, it is stored again in UTF-8,
// so that every node of any release parses the same text without knowing the name.
func (u *Upload) decode(ctx context.Context) error {
	file := u.firstFile()
	if u.edited != nil || len(u.version.Files) > 1 || !list.IsOwnText(ctx, &u.mapping, file) {
		return nil
	}
	r, err := file.Open(ctx)
	if err != nil {
		return err
	}
	defer r.Close()
	text, err := charset.NewReader(r, u.encoding)
	if err != nil {
		return err
	}

	if u.encoding == "" {
		_, err = io.Copy(io.Discard, text)
	} else {
		u.unconverted = &command.ListVersion{Id: u.version.Id, Subject: u.version.Subject, Files: u.version.Files}
		u.version.Files, u.sums = nil, nil
		err = u.store(ctx, file.Name, text)
	}
	if undecodable, ok := errors.AsType[*charset.Error](err); ok {
		return FileProblem(table.WithFile(file.Name, undecodable), problem.NotAList, "")
	}
	if err == nil && len(u.version.Files) == 0 { // store accepts some empty files
		return problem.New(problem.NotAList, "%s is empty", file.Name).WithField("file")
	}
	return err
}
