using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Failures that make a message a dead letter without retries.</summary>
[Row("G51")]
public sealed class PermanentFailureTests
{
    private static readonly PublishOptions SameKey = new() { PartitionKey = "ada" };

    private readonly GroupRig _rig = new();

    [Fact]
    public async Task Only_a_permanent_failure_skips_the_retries()
    {
        var declined = new PermanentFailureException("The card is declined.");
        Dictionary<string, (Exception Error, int Attempts)> cases = new()
        {
            ["thrown"] = (declined, 1),
            ["wrapped"] = (new IOException("", new AggregateException(declined, declined)), 1),
            ["mixed"] = (new AggregateException(declined, new IOException()), 3),
            ["empty"] = (new AggregateException(), 3),
            ["selected"] = (new FormatException(), 1),
            ["selected inside"] = (new IOException("", new FormatException()), 3),
            ["breaks the rule"] = (new TimeoutException(), 3),
        };
        using var logs = new LoggedWarnings();
        await using var cluster = new Cluster(onDisk: false) { Logs = logs };
        var node = await cluster.StartAsync("a", null);
        await node.PublishManyAsync("news", [.. cases.Keys, "good"], SameKey);
        _rig.Before = (text, _) => text == "good" ? Task.CompletedTask : throw cases[text].Error;

        await _rig.JoinAsync(node, "a", GroupRig.Options with
        {
            MaxAttempts = 3,
            IsPermanentFailure = e => e is TimeoutException ? throw e : e is FormatException,
        });
        await _rig.FinishedAsync(1, node);

        var letters = await ListAsync(node, cases.Count);
        Assert.Equal(cases.Values.Select(each => each.Attempts), letters.Select(l => l.Attempts));
        Assert.Equal("PermanentFailureException: The card is declined.", letters[0].Error);
        Assert.Equal(3, logs.With("IsPermanentFailure").Length);
    }

    [Fact]
    public async Task A_fetched_message_is_rejected_for_good_and_shows_its_type_and_key()
    {
        await using var cluster = new Cluster(onDisk: false);
        cluster.Messages.Add<Placed>("placed");
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("news", new Placed(1), SameKey);
        await using var worker = await node.Groups.JoinAsync("news", "invoicing", GroupRig.Options);

        await worker.RejectAsync([(await FetchAsync()).Token], "busy");
        var second = await FetchAsync();
        Assert.Equal(1, await worker.RejectPermanentlyAsync([second.Token], "declined"));

        var letter = Assert.Single(await ListAsync(node, 1));
        Assert.Equal(2, second.Message.Attempt);
        Assert.Equal(
            ("declined", 2, "placed", "ada"),
            (letter.Error, letter.Attempts, letter.TypeName, letter.PartitionKey));

        async Task<FetchedMessage> FetchAsync() =>
            Assert.Single(await worker.FetchAsync(1, TimeSpan.FromMinutes(5)));
    }

    private async Task<List<GroupDeadLetter>> ListAsync(GossipNode node, int count)
    {
        await _rig.UntilAsync(node, status => status.DeadLetters == count);
        return await node.Groups.ReadDeadLettersAsync("news", "invoicing").ToListAsync();
    }

    internal sealed record Placed(int Id);
}
