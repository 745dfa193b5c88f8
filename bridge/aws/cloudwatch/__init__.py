"""CloudWatch and CloudWatch Logs, for the HSMs' metrics and audit logs."""
