package service

import (
	"context"
	_ "embed"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

//go:embed clients/verify.py
var pythonProgram []byte

// tools returns the Python environment with the client generator and the request generator.
func tools() *rig.Python {
	return &rig.Python{Name: "clients", Packages: []string{"openapi-python-client==0.29.1", "schemathesis==4.32.5"}}
}

func pythonClient(ctx context.Context, m *clientsRun, dir string) (*exec.Cmd, error) {
	interpreter, _, err := tools().Install(ctx, m.Progress)
	if err != nil {
		return nil, err
	}
	if interpreter, err = filepath.Abs(interpreter); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(dir, "verify.py"), pythonProgram, 0o644); err != nil {
		return nil, err
	}
	if err := step(ctx, dir, interpreter, "-m", "openapi_python_client", "generate", "--path", "../branch.yaml", "--meta",
		"none", "--output-path", "gatehouse", "--overwrite"); err != nil {
		return nil, err
	}
	run := exec.CommandContext(ctx, interpreter, "verify.py")
	run.Dir = dir
	return run, nil
}

var (
	//go:embed clients/verify.ts
	typescriptProgram []byte
	//go:embed clients/package.json
	typescriptPackages []byte
)

// typescriptClient type-checks the program with its client before it runs.
func typescriptClient(ctx context.Context, m *clientsRun, dir string) (*exec.Cmd, error) {
	modules, err := installModules(ctx)
	if err != nil {
		return nil, err
	}
	err = errors.Join(os.WriteFile(filepath.Join(dir, "verify.ts"), typescriptProgram, 0o644), os.Symlink(modules, filepath.Join(dir, "node_modules")))
	if err == nil {
		err = step(ctx, dir, filepath.Join(modules, ".bin", "openapi-ts"), "--input", "../branch.yaml", "--output", "gatehouse", "--no-log-file")
	}
	if err == nil {
		err = step(ctx, dir, filepath.Join(modules, ".bin", "tsc"), "--strict", "--target", "es2022", "--module", "commonjs", "--skipLibCheck", "verify.ts")
	}
	if err != nil {
		return nil, err
	}
	run := exec.CommandContext(ctx, "node", "verify.js")
	run.Dir = dir
	run.Env = append(os.Environ(), "NODE_EXTRA_CA_CERTS="+filepath.Join(m.dir, "ca.pem"))
	return run, nil
}

// installModules installs the modules of package.json once, without running their scripts.
func installModules(ctx context.Context) (modules string, err error) {
	dir, err := filepath.Abs(filepath.Join(figure.BuildDir, "peers", "typescript"))
	if err != nil {
		return "", err
	}
	modules, list := filepath.Join(dir, "node_modules"), filepath.Join(dir, "package.json")
	if was, err := os.ReadFile(list); err == nil && string(was) == string(typescriptPackages) {
		return modules, nil
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755), os.WriteFile(list, typescriptPackages, 0o644)); err != nil {
		return "", err
	}
	if err := install(ctx, dir, "npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"); err != nil {
		return "", errors.Join(err, os.RemoveAll(dir))
	}
	return modules, nil
}

var (
	//go:embed clients/pom.xml
	javaProject []byte
	//go:embed clients/Verify.java
	javaProgram []byte
)

func javaClient(ctx context.Context, m *clientsRun, dir string) (*exec.Cmd, error) {
	description, err := os.ReadFile(filepath.Join(m.dir, "branch.yaml"))
	if err != nil {
		return nil, err
	}
	return maven(ctx, dir, "Verify", javaProgram, description)
}

// maven builds a program with the client generated from a description.
func maven(ctx context.Context, dir, name string, program, description []byte) (*exec.Cmd, error) {
	kept, err := filepath.Abs(filepath.Join(figure.BuildDir, "peers", "maven"))
	if err != nil {
		return nil, err
	}
	source := filepath.Join(dir, "src", "main", "java")
	err = errors.Join(os.MkdirAll(source, 0o755), os.WriteFile(filepath.Join(source, name+".java"), program, 0o644),
		os.WriteFile(filepath.Join(dir, "pom.xml"), javaProject, 0o644), os.WriteFile(filepath.Join(dir, "openapi.yaml"), description, 0o644))
	if err != nil {
		return nil, err
	}
	args := []string{"--batch-mode", "--quiet", "-Dmaven.repo.local=" + kept, "-Dexec.mainClass=" + name}
	if err := install(ctx, dir, "mvn", append(args, "compile", "exec:help")...); err != nil {
		return nil, err
	}
	run := exec.CommandContext(ctx, "mvn", append(args, "exec:java")...)
	run.Dir = dir
	return run, nil
}
