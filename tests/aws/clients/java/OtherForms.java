import java.time.Instant;
import software.amazon.awssdk.services.cloudwatch.CloudWatchClient;
import software.amazon.awssdk.services.cloudwatch.model.Statistic;
import software.amazon.awssdk.services.sts.StsClient;

/** Requests and answers that are not JSON. */
final class OtherForms {
  private OtherForms() {}

  /** Returns an account from XML, and the name of a metric from CBOR. */
  static String ask() {
    String account = StsClient.create().getCallerIdentity().account();
    Instant now = Instant.now();
    String metric =
        CloudWatchClient.create()
            .getMetricStatistics(
                m ->
                    m.namespace("AWS/CloudHSM")
                        .metricName("HsmUnhealthy")
                        .startTime(now.minusSeconds(600))
                        .endTime(now)
                        .period(60)
                        .statistics(Statistic.MAXIMUM))
            .label();
    return account + " " + metric;
  }
}
