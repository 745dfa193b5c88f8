"""IAM and STS: identities, credentials and policies."""
