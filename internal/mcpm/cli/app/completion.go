package app

import "github.com/spf13/cobra"

// Choices is the annotation of a flag that lists the values for a shell to complete.
const Choices = "choices"

// CompleteWith lists the values that a shell completes for a flag.
func CompleteWith(c *cobra.Command, flag string, values []string) {
	_ = c.Flags().SetAnnotation(flag, Choices, values) // It only fails for an unknown flag.
}
