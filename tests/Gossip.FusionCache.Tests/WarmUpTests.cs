using Gossip.Actors.Api.Packages;
using Gossip.Tests;
using Microsoft.Extensions.Time.Testing;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;
using static Gossip.FusionCache.Tests.CacheRig;

namespace Gossip.FusionCache.Tests;

/// <summary>A new instance applies the changes since its cache was created, and no others.
/// </summary>
[Row("G40")]
[Slow]
public sealed class WarmUpTests : IAsyncLifetime
{
    private readonly CacheRig _rig =
        new() { MemberWait = TimeSpan.FromMinutes(1), BackplaneClock = new() };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_change_that_follows_the_warm_up_evicts(bool topicHasChanges)
    {
        var a = await StartFirstAsync();
        await a.Cache.RemoveAsync("earlier");
        await a.Cache.ClearAsync();
        var b = WarmUp("earlier", "later", "kept");

        // Its timestamp says that it is the oldest change.
        await a.Cache.Backplane!.PublishAsync(
            BackplaneMessage.CreateForEntryRemove("a", "later", 1), a.Cache.DefaultEntryOptions);
        if (!topicHasChanges)
        {
            await DisplaceAsync(a, "later");
        }

        await b.Host.StartAsync();
        await DeliverAsync(a, b);

        Assert.Equal((true, false, true), (b.Has("earlier"), b.Has("later"), b.Has("kept")));
        Assert.Empty(b.Logs.With("has dropped"));
    }

    [Fact]
    public async Task A_witness_reports_the_changes_of_an_older_release_that_has_left()
    {
        var a = await StartFirstAsync();
        await RemoveAsOlderReleaseAsync(a, "earlier");
        var b = WarmUp("earlier", "later");
        await RemoveAsOlderReleaseAsync(a, "later");
        await DisplaceAsync(a, "later");

        await b.Host.StartAsync();
        await DeliverAsync(a, b);

        Assert.Equal((true, false), (b.Has("earlier"), b.Has("later")));
    }

    [Fact]
    public async Task A_welcome_is_awaited_from_a_peer_that_the_topic_does_not_list_yet()
    {
        _rig.Adjust = WithPatientLinks;
        var a = _rig.Build("a");
        await a.Host.StartAsync();
        var lastBatch = new NotificationBatch(
            "FusionCache.Backplane:v2", "departed", Before: 5, IsLeaving: true, []);
        await a.Node.PublishAsync(NotificationBatch.Topic, lastBatch.ToBytes());
        a.Hold("any");
        var own = await BatchesOf(a).FirstAsync(batch => batch.Sender != lastBatch.Sender);
        Assert.Equal(own.Channel, lastBatch.Channel);
        await RemoveAsOlderReleaseAsync(a, "earlier");

        // A node updates the list of a topic's peers at this interval.
        _rig.Adjust = options =>
            WithPatientLinks(options with { Times = options.Times with { HeadsInterval = Keep } });
        var b = WarmUp("kept");
        await b.Host.StartAsync();
        await DeliverAsync(a, b);

        Assert.Empty(b.Node.ConnectedPeersOf(NotificationBatch.Topic));
        Assert.True(b.Has("kept"));
    }

    [Fact]
    public async Task A_change_that_no_instance_remembers_causes_a_drop_with_a_warning()
    {
        var a = await StartFirstAsync();
        var b = WarmUp("forgotten");
        var longKey = new string('k', 150_000);
        await RemoveAsOlderReleaseAsync(a, "forgotten");
        await RemoveAsOlderReleaseAsync(a, longKey);
        await DisplaceAsync(a, longKey);

        await b.Host.StartAsync();

        await b.UntilGoneAsync("forgotten");
        await UntilAsync(() => b.Logs.With("has dropped") is not [], "it warns");
    }

    [Fact]
    public void A_journal_covers_only_the_time_since_it_last_lacked_a_change()
    {
        var (time, second) = (new FakeTimeProvider(), TimeSpan.FromSeconds(1));
        var journal = new ChangeJournal(time);
        time.Advance(second);
        journal.NoteLoss();
        time.Advance(second);
        journal.Add("a", new(BackplaneMessageAction.EntryRemove, "key", 1));
        time.Advance(second);

        Assert.Equal(2 * second, journal.Read(["a"], Keep, bytesMax: 1000).Covers);
        Assert.Equal(second, journal.Read(["b"], Keep, bytesMax: 1000).Covers);
        Assert.Equal(second, journal.Read(["a"], Keep, bytesMax: 10).Covers);
    }

    [Fact]
    public void A_node_with_only_other_caches_is_awaited_for_one_heartbeat()
    {
        var wait = new WelcomeWait();

        wait.NoteOtherCache("node", TimeSpan.Zero);
        wait.NoteOtherCache("node", NotificationReceiver.HeartbeatInterval / 2);
        Assert.True(wait.ExpectsAnswer(["node"]));

        wait.NoteOtherCache("node", NotificationReceiver.HeartbeatInterval * 2);
        Assert.False(wait.ExpectsAnswer(["node"]));
        Assert.True(wait.ExpectsAnswer(["node", "silent"]));
    }

    private static async Task RemoveAsOlderReleaseAsync(Instance witness, string key)
    {
        var own = await BatchesOf(witness).FirstAsync(batch => batch.Sender != "other");
        var batch = new NotificationBatch(
            own.Channel, Sender: key[..3], Before: 0, IsLeaving: true,
            [new(BackplaneMessageAction.EntryRemove, key, 1)]);
        witness.Hold(key);
        await witness.Node.PublishAsync(NotificationBatch.Topic, batch.ToBytes());
        await witness.UntilGoneAsync(key);
    }

    private static IAsyncEnumerable<NotificationBatch> BatchesOf(
        Instance instance, bool stopsAtEnd = false) => instance.Node
        .SubscribeAsync<byte[]>(NotificationBatch.Topic, new() { StopAtEnd = stopsAtEnd })
        .Select(message => NotificationBatch.TryParse(message.Value)!);

    /// <summary>Fills the topic for another cache until its quota has deleted a change.</summary>
    private static async Task DisplaceAsync(Instance instance, string key)
    {
        var filler = new NotificationBatch(new('c', 200_000), "other", 0, true, []).ToBytes();
        await BatchesOf(instance).FirstAsync(HasKey);
        for (var round = 0; await BatchesOf(instance, stopsAtEnd: true).AnyAsync(HasKey); round++)
        {
            await instance.Node.PublishAsync(NotificationBatch.Topic, filler);

            // The instance's own reader must not fall behind.
            await RemoveAsOlderReleaseAsync(instance, $"{round:D3}");
        }

        bool HasKey(NotificationBatch batch) => batch.Notifications.Any(each => each.Key == key);
    }

    private async Task<Instance> StartFirstAsync()
    {
        _rig.Adjust = options => WithPatientLinks(options) with
        {
            Retention = options.Retention with { MemoryTopicBytesMax = 1024 * 1024 },
        };
        var first = _rig.Build("a");
        first.Hold("any");
        await first.Host.StartAsync();
        return first;
    }

    private Instance WarmUp(params string[] keys)
    {
        _rig.BackplaneClock!.Skip(LongAgo);
        var instance = _rig.Build("b");
        Array.ForEach(keys, key => instance.Cache.GetOrSet(key, _ => "loaded"));
        return instance;
    }
}
