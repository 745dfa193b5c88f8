/** What a test does while a server listens on a port. */
interface Clients<T> {
  T call(int port) throws Exception;
}
