"""One HSM's SQLite database: transactions, verified records and the audit log."""
