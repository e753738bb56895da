using Gossip.Mqtt.Sessions;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>A client has only one salvaged record, which an ancestor must not displace.</summary>
[Row("G42")]
public sealed class SalvageTests
{
    private static readonly SessionRecord Loser = Record(listener: 1, connection: 100_000);
    private static readonly SessionRecord Parent = Record(listener: 2, connection: 200_000);

    [Fact]
    public void An_earlier_write_of_the_resumed_connection_is_not_salvaged()
    {
        var winner = Record(listener: 2, connection: 300_000) with
        {
            Fork = new(Version: 1) { Parent = (Parent with { Writes = 3 }).Version },
        };

        Assert.Null(SessionFork.Salvage(Parent, winner));
        Assert.NotNull(SessionFork.Salvage(Loser, winner));
    }

    [Fact]
    public void A_record_with_subscriptions_to_add_is_kept_before_a_later_one_without()
    {
        var withSubscriptions = Loser with { Fork = new(Version: 1) };

        Assert.Same(withSubscriptions, SessionFork.Prefer(Parent, withSubscriptions));
        Assert.Same(Parent, SessionFork.Prefer(Parent, Loser));
    }

    private static SessionRecord Record(long listener, long connection) =>
        new(new("", "device"), listener, connection) { Expiry = TimeSpan.FromHours(1) };
}
