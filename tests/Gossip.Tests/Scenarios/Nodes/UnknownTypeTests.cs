using System.Text;
using System.Text.Json.Serialization;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Features.TopicActors.Replay;
using Gossip.Actors.Storage;
using static Gossip.Tests.Nodes.OrderScript;
using ActorSnapshot = Gossip.Actors.Protocol.Wire.Proto.ActorSnapshot;

namespace Gossip.Tests.Nodes;

/// <summary>Messages that version 1 of an actor skipped are handled once version 2 runs.</summary>
[Trait("Row", "G1")]
[Row("G20")]
[Slow]
public sealed class UnknownTypeTests
{
    private const long Day = 86_400_000;
    private static readonly DeliveryHistory Whole = new("", 0, 0, 0);

    [Fact]
    public async Task Version_2_gets_skipped_messages_in_their_order_and_repeats_nothing()
    {
        await using var cluster = new Cluster(new());
        var node = await cluster.StartAsync("a", null);
        var script = new OrderScript { OutputTopic = "out" };
        await PublishAsync(node, "+old");
        await RunAsync(node, script, "old");
        foreach (var entry in new[] { "+a", "+b -a", "+a", "-b" })
        {
            await PublishAsync(node, entry);
        }

        await RunAsync(node, script, "old a b a");
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);

        script.KnowsCancelled = true;
        await RunAsync(node, script, "old a");
        await RunAsync(node, script, "old a");

        string[] once = ["+old", "+a", "+b", "+a", "-a", "-b"];
        Assert.Equal(once, script.Effects);
        Assert.Equal(["+a", "+b", "+a"], script.Replayed);
        Assert.Equal(once, await OutputAsync(node));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Output_for_a_skipped_message_is_published_although_its_entry_had_output(
        bool isQuietAfterCancel)
    {
        await using var cluster = new Cluster(new(), onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var script =
            new OrderScript { OutputTopic = "out", IsQuietAfterCancel = isQuietAfterCancel };
        await PublishAsync(node, "-x");
        await RunAsync(node, script, "");
        await PublishAsync(node, "+a -y");

        // Version 1 ends as in a crash, without a snapshot of the second entry.
        var book = await script.AttachAsync(node);
        Assert.Equal("a", await OpenOrdersAsync(book));
        Assert.True(await book.GracefulStop(TimeSpan.FromMinutes(2)));
        script.KnowsCancelled = true;
        await RunAsync(node, script, "a");

        Assert.Equal(["+a", "-x", "-y"], await OutputAsync(node));
    }

    [Fact]
    public async Task An_unknown_type_before_a_stored_event_does_not_stop_a_full_replay()
    {
        await using var cluster = new Cluster(new(), onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var script = new OrderScript();
        await PublishAsync(node, "+a +b -a");
        var book = await script.AttachAsync(node);
        book.Tell(new OrderPlaced("own"));
        Assert.Equal("a b own", await OpenOrdersAsync(book));
        await DetachAsync(book);

        script.StateVersion = 2;
        await RunAsync(node, script, "a b own");
        script.KnowsCancelled = true;
        await RunAsync(node, script, "b own");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Retention_keeps_skipped_messages_up_to_a_limit_and_a_loss_parks_the_actor(
        bool fits)
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster(new(), onDisk: false) { Time = _ => clock };
        var node = await cluster.StartAsync("a", options => options with
        {
            Retention = new()
            {
                TopicBytesMax = 1,
                Grace = TimeSpan.FromHours(1),
                SweepInterval = TimeSpan.FromMilliseconds(100),
            },
        });
        var script = new OrderScript
        {
            Options = new() { KeepUnknownBytes = fits ? long.MaxValue : 1000 },
        };
        var book = await script.AttachAsync(node);
        await PublishAsync(node, "+a +b");
        await node.WaitForActorAsync("book", await PublishAsync(node, "-a"));

        // The other topic shows that retention has had its turn.
        for (var i = 0; i < 10; i++)
        {
            await node.WaitForActorAsync("book", await node.PublishAsync(Topic, "filler"));
            await node.PublishAsync("other", "filler");
        }

        clock.Skip(TimeSpan.FromHours(2));
        await TrimmedAsync(node, fits ? "other" : Topic);
        await DetachAsync(book);
        script.KnowsCancelled = true;
        book = await script.AttachAsync(node);
        if (!fits)
        {
            Assert.Contains("were unknown (cancelled)", (await ParkedAsync(node)).LastError);
            await node.ResumeActorAsync(Cluster.Topic, "book", skip: true, default);
        }

        Assert.Equal(fits ? "b" : "a b", await OpenOrdersAsync(book));
        await Cluster.ConvergeAsync(1, node);
        await DetachAsync(book);
        await RunAsync(node, script, fits ? "b" : "a b");
    }

    [Fact]
    public void Invented_types_cause_bounded_state_and_no_replay()
    {
        var unknown = Track(null, "placed");
        for (var i = 0; i < 5000; i++)
        {
            var name = i % 7 == 0 ? new string('x', 9999) : $"invented-{i}";
            unknown.Skip(name, () => new() { Position = (ulong)i }, i * Day / 200);
            Assert.InRange(unknown.Stored.Points.Count, 1, 2);
        }

        unknown.Skip("cancelled", () => new(), (25 * Day) - 1);

        Assert.InRange(unknown.Stored.CalculateSize(), 1, 4096);
        Assert.Empty(Track(unknown, "placed").Learned);

        // The real type was not listed, and is still found; once.
        var next = Track(unknown, "placed", "cancelled");
        var from = next.RewindPoint(Whole);
        Assert.Equal(4600ul, from!.Position);
        Assert.Empty(new UnknownTypes(
            next.ForReplay(from, 5000), new HashSet<string> { "placed", "cancelled" }, default)
            .Learned);
    }

    [Fact]
    public void A_point_lasts_for_the_stated_time_and_needs_the_entries_after_it()
    {
        var unknown = Track(null);
        unknown.Skip("first", () => new ActorSnapshot { Position = 7 }, 0);
        unknown.Skip("cancelled", () => new(), Day - 1);

        Assert.False(unknown.Expire((2 * Day) - 1));
        Assert.Equal([(7, 2 * Day)], unknown.Holds);
        Assert.NotNull(Track(unknown, "cancelled").RewindPoint(new("", 0, 7, 7)));
        Assert.Null(Track(unknown, "cancelled").RewindPoint(new("", 0, 8, 8)));
        Assert.True(unknown.Expire(2 * Day));
        unknown.Skip("cancelled", () => new(), 3 * Day);
        Assert.Empty(unknown.Holds);
        Assert.Equal(["cancelled"], Track(unknown, "cancelled").Learned);
    }

    [Fact]
    public void A_new_derived_type_under_a_known_name_is_unknown_but_damaged_content_is_not()
    {
        var types = new MessageTypes().Add<Shape>("shape").Add<OrderPlaced>("placed");

        Assert.Equal(["shape", "shape/circle"], MessageKinds.ReadableAs(typeof(Circle), types));
        Assert.Equal("shape/square", KindOf("""{"$type":"square"}"""));
        Assert.All(["""{"$type":"circle","Radius":"x"}""", "[]", "{"], t => Assert.Null(KindOf(t)));

        string? KindOf(string json) => MessageKinds.IfUnknown(
            Write("shape", "") with { Data = Encoding.UTF8.GetBytes(json) }, types);
    }

    private static UnknownTypes Track(UnknownTypes? earlier, params string[] readable) =>
        new(earlier?.Stored, readable.ToHashSet(), TimeSpan.FromDays(1));

    private static async Task<IEnumerable<string>> OutputAsync(GossipNode node) =>
        (await node.ReadAsync(new("out"), 0, 99, default)).SelectMany(entry => entry.Payloads)
            .Select(payload => Encoding.UTF8.GetString(payload.Data.Span));

    private static Task TrimmedAsync(GossipNode node, string topic) => Cluster.UntilAsync(
        () => node.EntityTopicOf(new(topic)).HasForgottenAsync(default),
        () => $"{topic} is whole");

    private static async Task RunAsync(GossipNode node, OrderScript script, string expected)
    {
        var book = await script.AttachAsync(node);
        Assert.Equal(expected, await OpenOrdersAsync(book));
        await DetachAsync(book);
    }

    /// <summary>Stops the actor as the node does, with a last snapshot.</summary>
    private static async Task DetachAsync(IActorRef book) =>
        Assert.True(await book.GracefulStop(TimeSpan.FromMinutes(2), new TopicActorMessage.Stop()));

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape;

    private sealed record Circle(double Radius) : Shape;
}
