package cli

import (
	"flag"
	"strings"

	"gatehouse/appliance/offline"
	"gatehouse/store/keys/hsm"
)

// DefineHSM adds the flags that name an HSM token.
func DefineHSM(fs *flag.FlagSet, c *hsm.Config) {
	fs.StringVar(&c.Library, "hsm-library", "", "absolute `PATH` of the HSM vendor's PKCS#11 library")
	fs.StringVar(&c.Token, "hsm-token", "", "`LABEL` of the token in the HSM")
	fs.StringVar(&c.Slot, "hsm-slot", "", "`NUMBER` of the token's PKCS#11 slot, if several tokens have its label")
	fs.StringVar(&c.PINFile, "hsm-pin-file", "", "`FILE` with the token's user PIN")
}

// DefineHSMSlot adds the flags that choose an HSM slot in place of a new key file.
func DefineHSMSlot(fs *flag.FlagSet, o *offline.HSMOptions) {
	DefineHSM(fs, &o.Config)
	fs.StringVar(&o.Key, "hsm-key", "", "use the existing HSM key with this `LABEL` instead of generating one")
}

// CheckHSM returns a usage error unless the HSM flags are complete or all absent.
func CheckHSM(o offline.HSMOptions) error {
	if !o.IsSet() && o.Key == "" {
		return nil
	}
	if err := o.Validate(); err != nil {
		return Usagef("%w", err)
	}
	return nil
}

// HSMArgs returns the flags that name the same token for another command.
func HSMArgs(c hsm.Config) []string {
	if !c.IsSet() {
		return nil
	}
	args := []string{"--hsm-library", c.Library, "--hsm-token", c.Token, "--hsm-pin-file", c.PINFile}
	if c.Slot != "" {
		args = append(args, "--hsm-slot", c.Slot)
	}
	return args
}

// FormatHSMArgs returns HSMArgs for the end of a command that a person copies into a shell, each after a space.
func FormatHSMArgs(c hsm.Config) string {
	var w strings.Builder
	for _, arg := range HSMArgs(c) {
		if strings.Trim(arg, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./") != "" {
			arg = "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
		}
		w.WriteString(" " + arg)
	}
	return w.String()
}
