using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Simulation.Scenarios;
using Gossip.Tests.Fleets;
using Gossip.Tests.Latest;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Fitness;

/// <summary>
/// Latest values and entities answer after the first catch-up. Unless a test says otherwise, the
/// timeout is an hour, so only an answer can end a wait.
/// </summary>
[Row("G54")]
[Slow]
public sealed class FirstAnswerTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly WithholdingStore _withheld = WithholdingStore.Open();
    private readonly Cluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _withheld.Release();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_new_node_answers_with_what_its_members_have_and_later_also_offline()
    {
        var old = await StartHolderAsync();
        var node = await _cluster.StartAsync("new", Patient, old);
        var (prices, notes) = await OpenAsync(node);
        var price = prices.GetAsync("apple").AsTask();
        var watched = notes.WatchAsync<Notes>("17").FirstAsync().AsTask();
        var (first, second) = (WriteAsync(notes, "b"), WriteAsync(notes, "c"));
        await notes.InspectAsync("17");
        Assert.False(notes.TryRead<Notes>("17", out _));

        _withheld.Release();

        Assert.Equal("1", (await price.WaitAsync(Deadline))?.Value);
        Assert.Equal(("ab", "abc"), (await first, await second));
        Assert.StartsWith("a", (await watched).Order, StringComparison.Ordinal);

        await _cluster.StopAsync(old);
        await _cluster.StopAsync(node);
        node = await _cluster.StartAsync("new", o => Offline(Patient(o)));
        (prices, notes) = await OpenAsync(node);
        Assert.Equal("apple=1", await prices.ShowAsync().WaitAsync(Deadline));
        Assert.Equal("abcd", await WriteAsync(notes, "d"));
    }

    [Fact]
    public async Task The_options_turn_the_wait_off()
    {
        var node = await _cluster.StartAsync(
            "new", o => Patient(o) with { Entities = new() { WaitForPeers = false } },
            await StartHolderAsync());
        var (prices, notes) = await OpenAsync(node, new() { WaitForCatchUp = false });

        await prices.PutAsync("pear", "2").WaitAsync(Deadline);
        Assert.Equal("pear=2", await prices.ShowAsync().WaitAsync(Deadline));
        Assert.Equal("b", await WriteAsync(notes, "b"));
    }

    [Fact]
    public async Task A_lone_node_that_members_could_dial_does_not_wait()
    {
        var node = await _cluster.StartAsync(
            "lone", o => Patient(o) with { Listen = Ports.FindAddress() });

        await AssertAnswersAsync(node);
        Assert.NotEmpty(await node.CheckAsync());
    }

    [Fact]
    public async Task A_node_that_reaches_nobody_answers_after_a_timeout_longer_than_that_for_acks()
    {
        var node = await _cluster.StartAsync("first", o => Offline(o) with
        {
            Times = o.Times with
            {
                CatchUpTimeout = TimeSpan.FromSeconds(4),
                AcksTimeout = TimeSpan.FromSeconds(1),
            },
        });
        var (_, notes) = await OpenAsync(node);

        // Only the wait is under test, and a busy machine can be slow with the rest.
        var error = await Record.ExceptionAsync(() => WriteAsync(notes, "a"));

        Assert.NotEqual(GossipErrorCodes.EntityBehind, (error as GossipException)?.Code);
        Assert.False(node.Conditions.Check(node.GetTopic(Cluster.Topic).Id).IsFirstWait);
    }

    [Fact]
    public async Task Three_new_replicas_all_answer()
    {
        string[] addresses = [Ports.FindAddress(), Ports.FindAddress(), Ports.FindAddress()];
        var answers = new List<Task>();
        foreach (var (index, address) in addresses.Index())
        {
            var node = await _cluster.StartAsync(
                $"replica-{index}",
                o => Patient(o) with { Listen = address, Bootstrap = addresses });
            answers.Add(AssertAnswersAsync(node));
        }

        await Task.WhenAll(answers);
    }

    [Fact]
    public async Task An_offline_site_answers_and_sets_timers()
    {
        var hub = await _cluster.StartHubAsync();
        var site = await _cluster.EnrolAsync("oslo", hub);
        var options = Patient(FleetNodes.SiteOptions(hub));
        await hub.Fleet.OpenValuesAsync<string>(SiteValuesChecks.Readings);
        var readings = await SiteValuesChecks.OpenOwnAsync(site);
        await readings.PutAsync("door", "open").WaitAsync(Deadline);
        Assert.True(await readings.WaitForCatchUpAsync().WaitAsync(Deadline));
        await _cluster.StopAsync(site);
        await _cluster.StopAsync(hub);

        site = await _cluster.StartAsync(
            "oslo", given => options with { DataDirectory = given.DataDirectory });

        await AssertAnswersAsync(site);
        readings = await SiteValuesChecks.OpenOwnAsync(site);
        await readings.PutAsync("t1", "4").WaitAsync(Deadline);
        Assert.Equal("door=open t1=4", await readings.ShowAsync().WaitAsync(Deadline));
        var timer = new PublishOptions { Delay = TimeSpan.FromDays(1), DelayKey = "door" };
        await site.PublishAsync("alarms", "still open", timer).WaitAsync(Deadline);
    }

    private static GossipOptions Patient(GossipOptions options) => options with
    {
        Times = options.Times with
        {
            CatchUpTimeout = TimeSpan.FromHours(1),
            RedialMax = options.Times.RedialMin,
        },
    };

    private static GossipOptions Offline(GossipOptions options) =>
        options with { Bootstrap = [Ports.FindAddress()] };

    private static async Task<(ILatestValues<string>, IReplicatedEntities<Notebook>)> OpenAsync(
        GossipNode node, LatestOptions? options = null) => (
        await node.OpenLatestAsync<string>("prices", options),
        await node.AttachEntitiesAsync(Cluster.Topic, new Notebook()));

    private static async Task<string> WriteAsync(
        IReplicatedEntities<Notebook> notes, string word, string id = "17") =>
        (await notes.AskAsync<Notes>(id, new Note(word)).WaitAsync(Deadline)).Order;

    private static async Task AssertAnswersAsync(GossipNode node)
    {
        var (prices, notes) = await OpenAsync(node);
        await prices.PutAsync($"{node.Did}", "1").WaitAsync(Deadline);
        Assert.NotNull(await prices.GetAsync($"{node.Did}").AsTask().WaitAsync(Deadline));
        Assert.Equal("a", await WriteAsync(notes, "a", $"{node.Did}"));
    }

    private async Task<GossipNode> StartHolderAsync()
    {
        var old = await _cluster.StartAsync("old", null, _withheld.Store);
        var (prices, notes) = await OpenAsync(old);
        await prices.PutAsync("apple", "1");
        await WriteAsync(notes, "a");
        return old;
    }
}
