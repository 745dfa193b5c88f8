class RepeatedSpec extends spock.lang.Specification {

  def hasAFinding() {
    when: Runners.startOnce('feature')
    then: noExceptionThrown()
  }

  @spock.lang.Retry(mode = spock.lang.Retry.Mode.SETUP_FEATURE_CLEANUP)
  def isRetried() {
    when: Runners.startOnce('retried feature')
    then: noExceptionThrown()
  }
}
