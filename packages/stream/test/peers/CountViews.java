import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Suppressed;
import org.apache.kafka.streams.kstream.TimeWindows;

/**
 * The program of count-views.ts in Kafka Streams. It takes the same arguments, followed by settings
 * in the form name=value.
 */
public class CountViews {
  public record View(String id, String page, String user, long atMs) {}

  private static final ObjectReader READER = new ObjectMapper().readerFor(View.class);
  private static boolean isReading;

  public static void main(String[] args) {
    String application = args[1];
    Duration window = Duration.ofMillis(Long.parseLong(args[2]));
    Duration grace = Duration.ofMillis(Long.parseLong(args[3]));
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("application.id", application);
    settings.put("commit.interval.ms", args[4]);
    for (int at = 5; at < args.length; at++) {
      String[] setting = args[at].split("=", 2);
      settings.put(setting[0], setting[1]);
    }

    Serde<String> text = Serdes.String();
    Serde<View> json = Serdes.serdeFrom((topic, view) -> null, (topic, bytes) -> decode(bytes));
    StreamsBuilder builder = new StreamsBuilder();
    builder
        .stream(
            "views",
            Consumed.with(Serdes.ByteArray(), json)
                .withTimestampExtractor((record, previous) -> ((View) record.value()).atMs()))
        .map((id, view) -> KeyValue.pair(view.page(), ""))
        .groupByKey(Grouped.with(text, text))
        .windowedBy(TimeWindows.ofSizeAndGrace(window, grace))
        .count()
        .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()))
        .toStream()
        .map((at, n) -> KeyValue.pair(at.key(), at.key() + " " + at.window().start() + " " + n))
        .to(application + "-counts", Produced.with(text, text));

    KafkaStreams streams = new KafkaStreams(builder.build(), settings);
    streams.setUncaughtExceptionHandler(
        error -> {
          error.printStackTrace();
          Runtime.getRuntime().halt(1);
          return null;
        });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }

  private static View decode(byte[] bytes) {
    if (!isReading) System.out.println("reading");
    isReading = true;
    try {
      return READER.readValue(bytes);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
