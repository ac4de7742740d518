package host

import (
	"flag"
	"regexp"
	"slices"
	"strings"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/onnx"
	"gatehouse/installer"
	"gatehouse/store/textfile"
)

// setting returns the value of a setting, from the flags or from the configuration file.
func (r *runFlags) setting(key string) string { return r.flags.Lookup(key).Value.String() }

// gpuNumbers returns the numbers of the GPUs that the node uses.
func (r *runFlags) gpuNumbers() (all []int) {
	devices, _, _ := cli.ParseDevices(r.setting("device")) // an invalid list is reported with the other settings
	for _, d := range devices {
		if number, ok := d.(onnx.CUDA); ok {
			all = append(all, int(number))
		}
	}
	return all
}

// takeGPUFlags verifies the pack that --runtime names, and redirects the flag to the copy that the
// installation will make. It returns the settings that the flags change; an empty value removes a setting.
func (in *installFlags) takeGPUFlags(i *installer.Installation) (changes map[string]string, err error) {
	changes = map[string]string{}
	in.flags.Visit(func(f *flag.Flag) {
		if f.Name == "device" || f.Name == "runtime" || f.Name == "fp16" {
			changes[f.Name] = f.Value.String()
		}
	})
	gpus, _, err := cli.ParseDevices(in.setting("device"))
	if err != nil {
		return nil, err
	}
	if i.GPU.Pack = changes["runtime"]; i.GPU.Pack != "" {
		if err := checkCUDAPack(i.GPU.Pack, in.packSum); err != nil {
			return nil, err
		}
		changes["runtime"] = installer.CUDAPack
		return changes, in.flags.Set("runtime", installer.CUDAPack)
	}
	delete(changes, "runtime")
	if changes["device"] != "" && len(gpus) == 0 {
		changes["runtime"], i.GPU.RemovePacks = "", true
	}
	return changes, nil
}

// changeSettings returns the settings of an existing configuration file with the changes applied, and has the
// installation write them. The changes take the place of the file's values, so they can also correct it.
func changeSettings(file string, changes map[string]string, i *installer.Installation) (*runFlags, error) {
	there := newRunFlags()
	there.file = file
	for key, value := range changes {
		if err := there.flags.Set(key, value); err != nil {
			return nil, err
		}
	}
	if _, err := there.loadSettings(); err != nil || len(changes) == 0 {
		return there, err
	}
	b, err := cli.ReadSmall(file, maxConfig)
	if err != nil {
		return nil, err
	}
	text := string(b)
	for _, key := range []string{"device", "runtime", "fp16"} {
		value, changed := changes[key]
		if !changed {
			continue
		}
		if was, _, _ := splitSetting(text, key); was == "" && value == there.flags.Lookup(key).DefValue {
			continue
		}
		var ok bool
		if text, ok = replaceSetting(text, key, value); !ok {
			return nil, cli.Usagef("cannot change %s in %s: save the file as UTF-8, with one 'key: value' on each line", key, file)
		}
	}
	if text != string(b) {
		i.NewConfig = text
	}
	return there, nil
}

// replaceSetting sets a key in the text of a configuration file, or comments it out if value is empty. All
// other lines are kept. It reports false if the result would not mean exactly that.
func replaceSetting(text, key, value string) (_ string, ok bool) {
	body := string(textfile.TrimMark([]byte(text)))
	bom := text[:len(text)-len(body)]
	was, others, ok := splitSetting(body, key)
	if !ok || was == value {
		return text, ok
	}
	line := regexp.MustCompile(`(?m)^` + key + `[ \t]*:[^\r\n]*`).FindStringIndex(body)
	if line == nil {
		line = regexp.MustCompile(`(?m)^#` + key + `: [^\r\n]*`).FindStringIndex(body) // as in the example file
	}
	newline := "\n"
	if strings.Contains(body, "\r\n") {
		newline = "\r\n"
	}
	switch {
	case line == nil:
		body = strings.TrimSuffix(body, newline) + newline + key + ": " + yamlScalar(value) + newline
	case value == "":
		body = body[:line[0]] + "#" + body[line[0]:]
	default:
		body = body[:line[0]] + key + ": " + yamlScalar(value) + body[line[1]:]
	}
	is, still, ok := splitSetting(body, key)
	return bom + body, ok && is == value && slices.Equal(others, still)
}

// splitSetting parses a configuration file, and returns one key's value and all other keys and values.
func splitSetting(text, key string) (value string, others []string, ok bool) {
	bad := &ConfigError{}
	nodes := parseTopLevel([]byte(text), strings.Split(text, "\n"), bad)
	for n := 0; n+1 < len(nodes); n += 2 {
		if nodes[n].Value == key && value == "" {
			value = nodes[n+1].Value
		} else {
			others = append(others, nodes[n].Value, nodes[n+1].Value)
		}
	}
	return value, others, len(bad.mistakes) == 0
}
