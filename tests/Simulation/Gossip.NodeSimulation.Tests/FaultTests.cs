namespace Gossip.NodeSimulation.Tests;

/// <summary>Checks that the node notices of each fault what it would of the real one.</summary>
[Slow]
[Row("G41")]
[Collection(nameof(SharedWorker))]
public sealed class FaultTests(SharedWorker worker)
{
    [Theory]
    [InlineData("stop at=A for=1", "NodeStopped", "StoreMoved")]
    [InlineData("kill at=A for=1", "A +is down", "NodeStopped|StoreMoved")]
    [InlineData("kill at=A power for=1", "the machine stopped while", "NodeStopped")]
    [InlineData("pause at=A for=40", "B .*no response", "clock")]
    [InlineData("suspend at=A for=40", "B .*no response", "A +is down")]
    [InlineData("partition at=A from=B only=out for=12", "acks-missing", "A +is down")]
    [InlineData("delay at=A by=1 for=8", @"6\.\d+ B +read", @"5\.\d+ B +read")]
    [InlineData("clock at=A by=7200 for=12", "clock differs", "A +is down")]
    [InlineData("full-disk at=A for=5", "SQLite Error 13", "~: ok")]
    [InlineData("slow-disk at=A by=3 for=5", "~: ok", @" 5\.0\d+ A +published")]
    [InlineData("replace at=A keep-key for=1", "it is empty although", "NodeStopped")]
    [InlineData("backup at=A for=5", "StoreMoved", "NodeStopped")]
    [InlineData("image at=A,B cold for=5", @"destroyed: \[~messages-1~\]", "StoreMoved")]
    [InlineData("kill at=A on=receipt after=1 for=1", @"6\.\d+ A +is down", @"5\.\d+ A +is down")]
    [InlineData("kill at=A on=fork for=1", "~: ok", "A +is down")]
    [InlineData("clone at=A for=8", @"A +(has started as \S+)[\s\S]*A2 +\1", "A +is down")]
    public void A_fault_has_its_effect(string fault, string expected, string unexpected)
    {
        var outcome = Run($"3 {fault}");

        var trace = string.Join('\n', outcome.Trace.TakeWhile(l => !l.Contains("all faults")));
        Assert.Matches(expected, trace);
        Assert.DoesNotMatch(unexpected, trace);
    }

    [Theory]
    [InlineData("database-cut at=A for=4", "~: store-io", "has seat")]
    [InlineData("database-restart at=A for=4", "B .*cannot renew", "seat-lost")]
    [InlineData("database-restore at=A for=5", @"destroyed: \[~messages-1~\]", "Delete")]
    [InlineData("pause at=A for=45\n55 stop at=B for=1", "~: ok", "seat-lost")]
    [InlineData(
        "pause at=A for=45\n4 database-cut at=A for=40\n35 scale-up at=B for=25", "A .*seat-lost",
        "Delete")]
    [InlineData("scale-up at=A kill for=1", @"A1 +has started[\s\S]*A1 +is down", "Delete")]
    [InlineData("scale-up at=A for=1\n8 next-day at=A", "Seat 3 was deleted", "seat-lost")]
    public void A_fault_has_its_effect_on_seats(string fault, string expected, string unexpected)
    {
        var outcome = Run($"feature seats\n3 {fault}");

        var trace = string.Join('\n', outcome.Trace);
        Assert.Matches(expected, trace);
        Assert.DoesNotMatch(unexpected, trace);
        Assert.Empty(outcome.Findings);
    }

    [Theory]
    [InlineData("routes=none\n3 listener-loss at=A for=4", "listening connection", "cannot renew")]
    [InlineData("routes=none\n3 partition at=A from=B reset for=9", "~: ok", "acks-missing")]
    [InlineData("\n3 partition at=A from=B for=20", "a direct connection is possible", "seat-unr")]
    public void A_fault_has_its_effect_on_links(string story, string expected, string unexpected)
    {
        var outcome = Run($"feature seats link {story}");

        var trace = string.Join('\n', outcome.Trace);
        Assert.Matches(expected, trace);
        Assert.DoesNotMatch(unexpected, trace);
        Assert.Empty(outcome.Findings);
    }

    [Fact]
    public void A_partition_is_no_excuse_in_a_story_that_expects_the_link()
    {
        var outcome = Run("feature seats link=broken\n3 partition at=A from=B reset for=50");

        Assert.True(outcome.Fails("seats.unconnected"));
        Assert.True(outcome.Fails("node.problem-without-cause.seat-unreachable"));
    }

    [Fact]
    public void A_loss_of_power_undoes_only_the_writes_that_were_not_flushed()
    {
        var (cache, path) = (new WriteCache(), Path.GetTempFileName());
        cache.Add(path, new(Offset: 0, FormerBytes: [], FormerLength: 0, ["~a-1~"]));
        cache.Flush(path);
        cache.Add(path, new(Offset: 2, FormerBytes: [3], FormerLength: 3, ["~a-2~"]));
        File.WriteAllBytes(path, [1, 2, 8, 9]);

        cache.LosePower(new(seed: 1, "power"));

        var content = File.ReadAllBytes(path);
        File.Delete(path);
        Assert.Equal([1, 2, 3], content);
        Assert.Equal((true, false), (cache.HasFlushed("~a-1~"), cache.HasFlushed("~a-2~")));
    }

    [Fact]
    public void Another_seed_gives_the_same_steps_another_trace() =>
        Assert.NotEqual(Run("seed 1").Digest, Run("seed 2").Digest);

    [Fact]
    public void A_step_for_an_unknown_node_is_reported() => Assert.Equal(
        [new Finding("story.invalid", "The story has no node 'Z'.")], Run("1 kill at=Z").Findings);

    private Outcome Run(string line) => worker.Simulator.Run(StoryFormat.Parse($"""
        members A B
        feature messages
        {line}
        5 messages.publish at=A n=1 acks=1
        16 messages.read at=B
        """));
}
