package console

import (
	"gatehouse/appliance/base/problem"
	"gatehouse/store/keys"
	"gatehouse/ui"
)

// unseal submits one secret to unseal the node. With shares, several calls may be needed.
func (v *requestContext) unseal() error {
	if err := v.parseForm(); err != nil {
		return err
	}
	passphrase := []byte(v.r.PostForm.Get("passphrase"))
	defer clear(passphrase)
	m, err := v.unsealMethod(passphrase)
	if err == nil {
		err = v.Admin.Unseal(v.ctx(), v.who, m)
	}
	if err != nil {
		return &formError{"Sealed", v.sealedPage(), err}
	}
	return v.redirect("/console/cluster", "done", "unsealed")
}

func (v *requestContext) unsealMethod(passphrase []byte) (keys.Method, error) {
	switch in := v.r.PostForm; {
	case in.Get("file") != "":
		return keys.KeyFile{}, nil
	case in.Get("hsm") != "":
		return v.Admin.HSMMethod("")
	case (len(passphrase) == 0) == (in.Get("share") == ""):
		return nil, problem.New(problem.BadValue, "exactly one secret is needed")
	case len(passphrase) > 0:
		return keys.PassphraseText(passphrase), nil
	default:
		return keys.Shares{Share: in.Get("share")}, nil
	}
}

func (v *requestContext) sealedPage() *ui.SealedPage {
	seal := v.Admin.SealStatus()
	return &ui.SealedPage{Form: newForm(), HasHSM: seal.Has(keys.HSM), HasKeyFile: seal.Has(keys.File), HSMProblem: v.HSM.Status().Problem}
}
