import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.core.IntervalFunction;
import io.github.resilience4j.ratelimiter.RateLimiter;
import io.github.resilience4j.ratelimiter.RateLimiterConfig;
import io.github.resilience4j.retry.Retry;
import io.github.resilience4j.retry.RetryConfig;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.testing.Drill;
import io.hsmbridge.testing.Outcome;
import io.hsmbridge.testing.TestHsm;
import java.security.Provider;
import java.time.Duration;
import javax.security.auth.login.LoginException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.retry.support.RetryTemplate;

/**
 * The drill for logins with real libraries. A slow machine lengthens each pause, so a program that
 * must lock its account gets far more patience than any stall takes.
 */
@CloudHsmTest
class RetriedLogins {
  private static final Duration SHORT = Duration.ofSeconds(5);
  private static final Duration LONG = Duration.ofHours(1);

  private TestHsm hsm;
  private Provider provider;

  @BeforeEach
  void connect(TestHsm hsm) throws Exception {
    this.hsm = hsm;
    provider = new CloudHsmProvider();
  }

  private Provider logIn() throws Exception {
    Program.login(provider, Program.PIN);
    return provider;
  }

  private void assertPasses(Drill.Program call) {
    Outcome outcome = hsm.drill(Drill.REFUSE_LOGIN, call, SHORT);
    assertTrue(outcome.recovered(), outcome::toString);
    assertTrue(outcome.toString().contains("afterwards the program worked"), outcome::toString);
  }

  private Outcome assertLocks(Drill.Program call) {
    Outcome outcome = hsm.drill(Drill.REFUSE_LOGIN, call, LONG);
    assertFalse(outcome.recovered(), outcome::toString);
    assertTrue(outcome.toString().contains("which locks the account"), outcome::toString);
    return outcome;
  }

  @Test
  void retryWithOneSecondNeedsLessPatience() {
    var everySecond = RetryConfig.custom().maxAttempts(10).waitDuration(Duration.ofSeconds(1));
    Retry retry = Retry.of("login", everySecond.build());
    Drill.Program call = () -> retry.executeCallable(this::logIn);

    Outcome outcome = hsm.drill(Drill.REFUSE_LOGIN, call, Duration.ofSeconds(5));
    assertTrue(outcome.recovered(), outcome::toString);
    assertTrue(outcome.survived(), outcome::toString);
    assertEquals(1, outcome.logins());
  }

  @Test
  void retryWithShortWaitsLocksInItsSecondCall() {
    Retry retry = Retry.of("login", RetryConfig.custom().waitDuration(Duration.ofMillis(210)).build());

    Outcome outcome = assertLocks(() -> retry.executeCallable(this::logIn));

    assertEquals(2, outcome.calls());
    assertTrue(outcome.toString().contains("call, Duration.ofSeconds("), outcome::toString);
  }

  @Test
  void retryWithGrowingWaitsPasses() {
    var waits = IntervalFunction.ofExponentialBackoff(150, 2);
    Retry retry = Retry.of("login", RetryConfig.custom().maxAttempts(9).intervalFunction(waits).build());

    assertPasses(() -> retry.executeCallable(this::logIn));
  }

  @Test
  void defaultCircuitBreakerOpensTooLate() {
    CircuitBreaker breaker = CircuitBreaker.ofDefaults("login");

    assertLocks(() -> breaker.executeCallable(this::logIn));
  }

  @Test
  void circuitBreakerThatOpensInTimePasses() {
    var afterThree =
        CircuitBreakerConfig.custom().slidingWindowSize(3).waitDurationInOpenState(Duration.ofMillis(700));
    CircuitBreaker breaker = CircuitBreaker.of("login", afterThree.build());

    assertPasses(() -> breaker.executeCallable(this::logIn));
  }

  @Test
  void defaultRateLimiterLocks() {
    RateLimiter limiter = RateLimiter.ofDefaults("login");

    assertLocks(() -> limiter.executeCallable(this::logIn));
  }

  @Test
  void rateLimiterThatWaitsPasses() {
    var onePerSecond = RateLimiterConfig.custom().limitForPeriod(1).limitRefreshPeriod(Duration.ofSeconds(1));
    RateLimiter limiter = RateLimiter.of("login", onePerSecond.build());

    assertPasses(() -> limiter.executeCallable(this::logIn));
  }

  @Test
  void defaultRetryTemplateLocksInItsSecondCall() {
    RetryTemplate template = new RetryTemplate();

    assertEquals(6, assertLocks(() -> template.execute(context -> logIn())).logins());
  }

  @Test
  void retryTemplateWithBackoffPasses() {
    RetryTemplate template = RetryTemplate.builder().maxAttempts(9).exponentialBackoff(150, 2, 9000).build();

    assertPasses(() -> template.execute(context -> logIn()));
  }

  @Test
  void loopThatSwallowsTheRefusalLocks() {
    assertLocks(
        () -> {
          try {
            logIn();
          } catch (LoginException e) {
            System.out.println("The program has logged an error");
          }
        });
  }
}
