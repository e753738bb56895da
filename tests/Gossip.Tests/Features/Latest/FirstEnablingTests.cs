using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Fitness;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Latest;

/// <summary>Enabling latest values does not delete a topic of events by mistake.</summary>
[Row("G54")]
[Slow]
public sealed class FirstEnablingTests : IAsyncLifetime
{
    private const string Refused = GossipErrorCodes.ForceRequired;

    private static readonly LatestOptions Forced = new() { AllowMessagesWithoutKey = true };

    private readonly WithholdingStore _withheld = WithholdingStore.Open();
    private readonly Cluster _cluster = new()
    {
        Tune = (name, options) => LatestNodes.Hurried(name, options) with
        {
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromHours(1) },
        },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _withheld.Release();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task One_old_message_without_a_key_refuses_it_until_that_is_allowed()
    {
        var node = await _cluster.StartAsync("ann", null);
        await node.PublishAsync("news", "event");
        for (var i = 0; i < 110; i++)
        {
            var headers = new Dictionary<string, string> { [LatestHeaders.Key] = $"{i}" };
            await node.PublishAsync("news", "keyed", new PublishOptions { Headers = headers });
        }

        var error = await Assert.ThrowsAsync<GossipException>(() => node.OpenLatestAsync("news"));
        Assert.Equal(Refused, error.Code);
        Assert.Contains("LatestOptions.AllowMessagesWithoutKey", error.Message);
        Assert.Empty(node.LatestTopics);

        await node.OpenLatestAsync("news", Forced);
        await _cluster.StopAsync(node);
        node = await _cluster.StartAsync("ann", null);
        await (await node.OpenLatestAsync<string>("news")).PutAsync("apple", "1");
    }

    [Fact]
    public async Task A_new_node_finds_out_when_the_history_arrives_also_after_a_restart()
    {
        var old = await _cluster.StartAsync("old", null, _withheld.Store);
        await old.PublishAsync("news", "event");
        var node = await _cluster.StartAsync("new", null, old);
        await node.OpenLatestAsync("news");
        await _cluster.StopAsync(node);
        node = await _cluster.StartAsync("new", null, old);
        var values = await node.OpenLatestAsync<string>("news");
        var put = values.PutAsync("apple", "1");

        _withheld.Release();

        Assert.Equal(Refused, await LatestNodes.CodeOfAsync(() => put));
        Assert.Equal(Refused, await LatestNodes.CodeOfAsync(() => values.ListAsync()));
        Assert.Equal(Refused, await LatestNodes.CodeOfAsync(() => values.SnapshotAsync()));
        await values.UntilAsync(status => status.Problem?.Contains("without a key") == true);
        Assert.Equal(["event"], await Cluster.ReadAllAsync(node));

        await node.OpenLatestAsync("news", Forced);
        await values.PutAsync("apple", "1");
        Assert.Null((await values.GetStatusAsync()).Problem);
    }

    [Fact]
    public async Task The_setting_is_held_back_with_a_problem_that_disabling_ends()
    {
        var node = await _cluster.StartAsync("ann", null);
        await node.PublishAsync("news", "event");
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("ann", o => o with { LatestTopics = [Cluster.Topic] });
        await Cluster.UntilAsync(() => Task.FromResult(HasProblem()), () => "no problem");
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("ann", null);
        await node.UnsubscribeAsync(Cluster.Topic, "latest/values", default);
        Assert.False(HasProblem());
        Assert.Equal(["event"], await Cluster.ReadAllAsync(node));

        bool HasProblem() => node.Problems.Read().Any(problem =>
            problem.Code == NodeProblemCodes.LatestTopicConflict
            && problem.Remedy.Contains("gossip subscription remove news latest/values"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_node_joins_a_topic_that_its_members_use(bool hasCaughtUp)
    {
        var old = await _cluster.StartAsync("old", null);
        await old.PublishAsync("news", "event");
        await (await old.OpenLatestAsync<string>("news", Forced)).PutAsync("apple", "1");
        var node = await _cluster.StartAsync("new", null, old);
        Assert.True(!hasCaughtUp || await node.WaitForCatchUpAsync("news"));

        var values = await node.OpenLatestAsync<string>("news");
        await values.PutAsync("pear", "2");

        Assert.Equal("apple=1 pear=2", await values.ShowAsync());
    }

    [Theory]
    [InlineData("mqtt", "any")]
    [InlineData("devices", "mqtt-qos")]
    public async Task The_topic_of_MQTT_has_both_kinds_of_messages(string topic, string header)
    {
        var node = await _cluster.StartAsync("ann", null);
        var headers = new Dictionary<string, string> { [header] = "0" };
        await node.PublishAsync(topic, "21.5", new PublishOptions { Headers = headers });

        Assert.Empty(await (await node.OpenLatestAsync(topic)).ListAsync());
    }
}
