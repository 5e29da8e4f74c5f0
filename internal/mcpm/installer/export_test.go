package installer

// Add lets tests download one version without a plan.
var Add = (*Installer).add
