using Actors.Delivery;
using Actors.Hosting;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Tests.HostingTests;

public class ShortDurationsTests : RealTimeTest
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    [Fact]
    public void A_node_warns_about_settings_that_are_too_short_for_a_timer()
    {
        var settings = ReplicationOptions.Read(ConfigurationFactory.ParseString("""
            actors {
              cluster = demo, node = n1, data-directory = data, http.port = 8081
              nodes { n1 = "127.0.0.1:4051", n2 = "127.0.0.1:4052" }
              client.min-retransmit = 2 ms
              groups.default { heartbeat-interval = 5 ms, state-flush-interval = 10 ms }
              broadcast.news { batch-delay = 0 ms, min-retransmit = 9.5 ms }
            }
            """)).Validated();
        Assert.Equal(
            [
                "actors.client.min-retransmit = 2 ms is too short for Akka's timers, so it takes longer: write 10 ms or more",
                "actors.groups.default.heartbeat-interval = 5 ms is too short for Akka's timers, so it takes longer: write 10 ms or more",
                "actors.broadcast.news.min-retransmit = 9.5 ms is too short for Akka's timers, so it takes longer: write 10 ms or more",
            ],
            ShortDurations.In(ShortDurations.Timers(settings), Tick));
        Assert.Empty(ShortDurations.In(ShortDurations.Timers("orders", new DeliverySettings()), Tick));
    }

    [Fact]
    public async Task The_warning_is_in_the_log_of_the_actor_system()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        ShortDurations.Warn(Sys, ShortDurations.Timers("orders", new DeliverySettings { MinRetransmit = TimeSpan.FromMilliseconds(1) }));
        var warning = await ExpectMsgAsync<Warning>();
        Assert.Equal("actors.links.orders.min-retransmit = 1 ms is too short for Akka's timers, so it takes longer: write 10 ms or more", warning.Message.ToString());
    }
}
