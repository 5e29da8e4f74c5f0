package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// printSecret creates a key, token, or link, and prints it as secret-output says. If that is off, it creates nothing.
func printSecret(cmd *cobra.Command, create func() (string, error)) error {
	c, err := loadConfig(cmd)
	if err != nil {
		return err
	}

	printable, err := c.SecretOutput()
	if err != nil {
		return err
	}

	secret, err := create()
	if err != nil {
		return err
	}

	text, err := printable(secret)
	if err != nil {
		return err
	}

	_, err = fmt.Fprintln(cmd.OutOrStdout(), text)

	return err
}

// redactorOf returns the function that removes secrets from the error of a command.
func redactorOf(cmd *cobra.Command) func(string) string {
	c, _ := config.Load(cmd.Root().PersistentFlags()) // Invalid settings come with an error, and have secrets, too.
	if c == nil {
		return redact.Text
	}

	return c.Redactor()
}
