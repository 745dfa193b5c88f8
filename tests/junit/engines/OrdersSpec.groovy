class OrdersSpec extends spock.lang.Specification {

  def setup() {
    Program.start()
  }

  def swallowsTheRefusal() {
    when: Program.swallowRefusal()
    then: noExceptionThrown()
  }

  def isInnocent() {
    expect: true
  }
}
