using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Transport;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Jobs;

[Row("G33")]
[Slow]
public sealed class ProblemListTests : IAsyncLifetime
{
    private static readonly NodeProblem Empty =
        new("printer-empty", "The printer is empty.", "Add paper.") { Subject = "till" };

    private readonly LoggedWarnings _log = new() { Level = LogLevel.Information };
    private readonly ShiftedClock _clock = new();
    private Cluster _cluster = null!;
    private GossipNode _node = null!;
    private volatile NodeProblem[] _problems = [];

    public async Task InitializeAsync()
    {
        _cluster = new(new MemoryNetwork(), onDisk: false) { Logs = _log, Time = _ => _clock };
        _node = await _cluster.StartAsync("a", null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_start_and_the_end_are_logged_once_although_nobody_reads_the_list()
    {
        _node.AddProblemSource(() => _problems);

        _problems = [Empty];
        await UntilLoggedAsync("The printer is empty. Add paper. [printer-empty]");
        var since = Assert.Single(_node.Status().Problems).Since;
        _clock.Skip(TimeSpan.FromMinutes(1));
        _problems = [Empty with { Message = "It is still empty." }, Empty];
        var changed = Assert.Single(_node.Status().Problems);
        _problems = [];

        await UntilLoggedAsync("The problem of 'till' has ended. [printer-empty]");
        Assert.Equal(("It is still empty.", since), (changed.Message, changed.Since));
        Assert.Equal(2, _log.With("[printer-empty]").Length);
    }

    [Fact]
    public void Problems_that_differ_only_in_their_topic_share_a_line_of_the_log()
    {
        var source = _node.AddProblemSource(() => Enumerable.Range(10, 13).Select(
            number => Empty with { Topic = $"t{number}", Message = $"Topic 't{number}' is off." }));

        Assert.Equal(13, _node.Status().Problems.Length);
        source.Dispose();

        Assert.Collection(
            _log.With("[printer-empty]"),
            start => Assert.Matches("^Topic 't10' is off. .* 't20' and 2 more. Add paper.", start),
            end => Assert.Matches("'t10' is no longer checked. This also .* 't11'", end));
    }

    [Fact]
    public void The_log_counts_the_problems_of_a_code_beyond_the_first_ten()
    {
        var source = _node.AddProblemSource(() => _problems);
        _problems =
        [
            .. Enumerable.Range(0, 13)
                .Select(till => Empty with { Subject = $"{till}", Message = $"{till} is empty." }),
        ];

        source.Refresh();
        _problems = [];
        source.Refresh();

        Assert.Equal(22, _log.With("[printer-empty]").Length);
        Assert.Single(_log.With("In total, 13 problems have this code."));
        Assert.Single(_log.With("In total, 13 problems have ended."));
    }

    [Fact]
    public void A_source_that_fails_is_a_problem_and_keeps_its_last_ones()
    {
        _problems = [Empty];
        _node.AddProblemSource(() => _problems).Refresh();

        _problems = [Empty with { Code = " " }];
        var failing = _node.Status().Problems;
        _node.Status();
        _problems = [];

        Assert.Equal(
            [("printer-empty", "till"), (NodeProblemCodes.SourceFailed, nameof(ProblemListTests))],
            failing.Select(problem => (problem.Code, problem.Subject!)));
        Assert.All(failing, problem => Assert.Null(problem.Error));
        Assert.Single(_log.With("cannot check for some kinds of problem"));
        Assert.Empty(_node.Status().Problems);
    }

    [Fact]
    public void A_source_may_read_the_status_of_its_node()
    {
        _node.AddProblemSource(() => _node.Status().PeersConnected == 0 ? [Empty] : []);

        Assert.Equal(Empty.Code, Assert.Single(_node.Status().Problems).Code);
    }

    /// <summary>Only a probe ends the start, after which a new topic no longer holds readiness.
    /// </summary>
    [Fact]
    public async Task Reading_the_list_is_no_report_of_readiness()
    {
        var node = await _cluster.StartAsync("b", options => options with
        {
            Topics = [],
            Bootstrap = ["absent:1"],
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromHours(1) },
        });
        _clock.Skip(TimeSpan.FromHours(2));

        Assert.Empty(node.Problems.Read());

        Assert.False(node.Conditions.HasReportedReady);
        Assert.Empty(await node.CheckAsync());
        Assert.True(node.Conditions.HasReportedReady);
    }

    [Fact]
    public async Task A_problem_that_lasts_until_the_node_stops_is_not_logged_as_ended()
    {
        var job = _node.Jobs.Start(new("broken", "It is broken", _ => throw new IOException()));
        await UntilLoggedAsync("It is broken");

        await _cluster.StopAsync(_node);
        await job.Ended;

        Assert.Empty(_log.With("has ended"));
    }

    private Task UntilLoggedAsync(string text) => GroupRig.UntilAsync(
        () => _log.With(text).Length > 0, () => string.Join('\n', _log.With("")));
}
