using System.Text.Json;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Releases;

/// <summary>
/// A topic actor of release 228347b gets its state back, or does not run. Retention has removed
/// most entries of the actor "sum", and none of those of the actor "careful".
/// </summary>
[Slow]
public sealed class FormerActorTests : IDisposable
{
    /// <summary>Payloads in "numbers": all that were published, and those that are left.</summary>
    private const int All = 1030;
    private const int Left = 7;

    private readonly ReleaseFixture _fixture = new("228347b/sqlite");
    private Port _port = Port.Complete;
    private int _handovers;

    public enum Port
    {
        Complete,
        WithoutFormerState,
        WithoutState,
        WithoutEither,
        Throwing,
    }

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public async Task The_old_snapshot_is_handed_over_once()
    {
        for (var start = 0; start < 2; start++)
        {
            await using var release = await _fixture.StartAsync();

            Assert.Equal(All, await CountAsync(await AttachSumAsync(release)));
            Assert.Equal(1, _handovers);
        }
    }

    [Theory]
    [InlineData(Port.WithoutFormerState, "must call both State(save, restore) and FormerState")]
    [InlineData(Port.WithoutState, "must call both State(save, restore) and FormerState")]
    [InlineData(Port.WithoutEither, "must call both State(save, restore) and FormerState")]
    [InlineData(Port.Throwing, "FormatException: Unknown format")]
    public async Task An_actor_that_cannot_take_its_state_is_parked_until_it_can(
        Port port, string reason)
    {
        _port = port;
        await using var release = await _fixture.StartAsync();
        var sum = await AttachSumAsync(release);

        Assert.Contains(
            reason, await ReleaseFixture.ParkedAsync(release, "sum"), StringComparison.Ordinal);

        _port = Port.Complete;
        await release.Node.ResumeActorAsync(ReleaseNode.Numbers, "sum", skip: false, default);
        Assert.Equal(All, await CountAsync(sum));
    }

    [Theory]
    [InlineData("position = 1022", "retention has removed entries that came after it")]
    [InlineData("taken_back = taken_back - 1", "entries that are no longer valid")]
    public async Task A_snapshot_that_does_not_match_the_entries_is_not_handed_over(
        string change, string reason)
    {
        _fixture.Query(SqliteStore.FileName, $"UPDATE readers SET {change} WHERE name = 'sum'");
        await using var release = await _fixture.StartAsync();
        await AttachSumAsync(release);

        Assert.Contains(
            reason, await ReleaseFixture.ParkedAsync(release, "sum"), StringComparison.Ordinal);
        Assert.Equal(0, _handovers);
    }

    [Theory]
    [InlineData(Port.WithoutFormerState)]
    [InlineData(Port.WithoutEither)]
    public async Task The_decision_to_discard_the_state_outlasts_a_restart(Port port)
    {
        _port = port;
        await using (var release = await _fixture.StartAsync())
        {
            var sum = await AttachSumAsync(release);
            await ReleaseFixture.ParkedAsync(release, "sum");
            await release.Node.ResumeActorAsync(ReleaseNode.Numbers, "sum", skip: true, default);
            Assert.Equal(Left, await CountAsync(sum));
        }

        await using var restarted = await _fixture.StartAsync();
        Assert.Equal(Left, await CountAsync(await AttachSumAsync(restarted)));
    }

    [Fact]
    public async Task A_state_that_was_handed_over_is_not_replaced_by_a_partial_replay()
    {
        await using (var release = await _fixture.StartAsync())
        {
            Assert.Equal(All, await CountAsync(await AttachSumAsync(release)));
        }

        _port = Port.Throwing;
        await using var restarted = await _fixture.StartAsync();
        await AttachSumAsync(restarted);

        Assert.Contains(
            "retention has deleted entries",
            await ReleaseFixture.ParkedAsync(restarted, "sum"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_actor_whose_entries_are_all_left_is_replayed_without_the_skipped_one()
    {
        _port = Port.WithoutFormerState;
        await using var release = await _fixture.StartAsync();
        var entries = await ReleaseReport.EntriesAsync(release.Node, ReleaseNode.News);

        var careful = await AttachAsync(release, ReleaseNode.News, "careful");

        Assert.Equal(entries.Sum(entry => entry.Payloads.Length) - 1, await CountAsync(careful));
    }

    /// <summary>The actor answers after it has caught up, or fails if it is parked.</summary>
    private static Task<int> CountAsync(IActorRef actor) =>
        actor.Ask<int>("count", ReleaseFixture.Patience);

    private Task<IActorRef> AttachSumAsync(ReleaseNode release) =>
        AttachAsync(release, ReleaseNode.Numbers, "sum");

    private Task<IActorRef> AttachAsync(ReleaseNode release, TopicName topic, string name) =>
        release.Node.AttachAsync(topic, name, () => new Ported(_port, () => _handovers++), default);

    private sealed class Ported : TopicActor
    {
        private readonly Port _port;
        private int _payloads;

        public Ported(Port port, Action onHandover)
        {
            _port = port;
            Receive<string>(_ => Sender.Tell(_payloads, Self));
            if (port is not (Port.WithoutState or Port.WithoutEither))
            {
                State(() => _payloads, Restore);
            }

            if (port is not (Port.WithoutFormerState or Port.WithoutEither))
            {
                FormerState(bytes =>
                {
                    onHandover();
                    Restore(JsonSerializer.Deserialize<Tally>(bytes.Span)!.Payloads);
                });
            }
        }

        private void Restore(int payloads) => _payloads = _port == Port.Throwing
            ? throw new FormatException("Unknown format.")
            : payloads;

        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
        {
            _payloads += entry.Payloads.Length;
            return Task.CompletedTask;
        }
    }
}
