using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Entities;
using Gossip.Actors.PublishSubscribe;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Jobs;

[Row("G33")]
[Slow]
public sealed class FalseAlarmTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task A_gap_in_latest_values_is_no_problem_until_the_node_has_stopped_fetching()
    {
        using var log = new LoggedWarnings();
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Logs = log, Time = _ => clock };
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("news", "missing here");
        await node.PurgeTopicAsync("news", force: true);
        await cluster.StopAsync(node);

        node = await cluster.StartAsync("a", options => options with
        {
            Bootstrap = [Ports.FindAddress()],
            Times = options.Times with { CatchUpTimeout = Hour },
        });
        var values = await node.OpenLatestAsync<string>("news");
        await values.PutAsync("k", "v");

        Assert.True(await values.GetStatusAsync() is { IsIncomplete: true, Problem: null });
        Assert.Empty(node.TopicWarnings());
        Assert.Empty(log.With("is incomplete"));
        clock.Skip(Hour);
        await GroupRig.UntilAsync(() => log.With("is incomplete") is [_], () => "no warning");
    }

    [Fact]
    public async Task The_log_names_a_dead_letter_topic_by_its_group_and_its_source()
    {
        using var log = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = log };
        var node = await cluster.StartAsync("a", null);
        var letters = $"dead-letters/closer/{node.GetTopic(Cluster.Topic).Id}";

        node.AddProblemSource(() => [new("test", $"It's '{letters}'.", "")]).Refresh();

        Assert.Single(log.With("It's 'closer: dead letters of news'."));
    }

    [Fact]
    public async Task Leaving_topics_and_stopping_end_their_jobs_without_a_report()
    {
        using var log = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = log };
        var node = await cluster.StartAsync("a", null);
        await node.WaitForCatchUpAsync();
        await UseWithJobsAsync(node, "stays");
        await UseWithJobsAsync(node, "goes");

        await node.LeaveTopicAsync("goes", force: true);
        await node.LeaveTopicAsync("goes.latest", force: true);

        await GroupRig.UntilAsync(() => JobsOf("goes") is ["mediator"], () => JobsOf("goes")[0]);
        Assert.Null(node.Find(new("goes")));
        Assert.Empty(node.Status().Problems);
        await cluster.StopAsync(node);
        await GroupRig.UntilAsync(() => !node.Jobs.All.Any(), () => node.Jobs.All.First().Job.Name);
        Assert.Empty(log.With("job"));

        string[] JobsOf(string topic) =>
        [
            .. from running in node.Jobs.All
               where running.Job.Topic?.StartsWith(topic, StringComparison.Ordinal) == true
               select running.Job.Name,
        ];
    }

    [Fact]
    public async Task Side_effects_recover_while_they_are_still_working_off_their_backlog()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var entity = new Unreliable();
        var marks = await node.AttachEntitiesAsync(Cluster.Topic, entity, default);

        await marks.AskAsync<int>("a", new Mark(), default);
        await GroupRig.UntilAsync(() => node.ConsumerFault() is not null, () => "healthy");
        Assert.Contains("At position 1: It is down.", node.ConsumerFault());
        await marks.AskAsync<int>("hangs", new Mark(), default);
        entity.IsDown = false;

        await GroupRig.UntilAsync(
            () => node.Status().Problems.All(each => each.Code != NodeProblemCodes.JobFailed),
            () => $"{node.ConsumerFault()}");
    }

    [Fact]
    public async Task Refused_connections_of_a_site_share_a_line_until_the_site_is_added()
    {
        await using var cluster = new Cluster();
        var hub = await cluster.StartHubAsync();
        var site = await cluster.StartAsync("oslo", given => FleetNodes.SiteOptions(hub) with
        {
            Times = given.Times with
            {
                RedialMin = TimeSpan.FromMilliseconds(20),
                RedialMax = TimeSpan.FromMilliseconds(20),
            },
        });
        await GroupRig.UntilAsync(
            () => hub.Status().Counters["refused.not-member"] >= 3, () => "too few refusals");
        Assert.Matches(
            $@"{site.Did} .* \(\d+ times\)$", Assert.Single(hub.Status().RecentRefusals));

        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);

        await GroupRig.UntilAsync(
            () => hub.Status().RecentRefusals.IsEmpty, () => hub.Status().RecentRefusals[0]);
    }

    [Fact]
    public async Task An_invitation_hides_no_refusal_on_a_node_that_admits_no_guests()
    {
        await using var cluster = new Cluster();
        var owner = await cluster.StartAsync(
            "owner",
            o => o with { MembersOnly = true, AdmitInvited = false, Members = [Some.Author(1)] });
        var stranger = await cluster.StartAsync("stranger", null, owner);
        var topic = await owner.Policies.CreateAsync("prices", new());

        await owner.Policies.InviteAsync(topic.Name, stranger.Did, new());

        await GroupRig.UntilAsync(() => owner.Status().RecentRefusals is [_], () => "no refusal");
    }

    private static async Task UseWithJobsAsync(GossipNode node, string topic)
    {
        await (await node.OpenLatestAsync<string>($"{topic}.latest")).PutAsync("k", "v");
        await node.PublishAsync(topic, "later", new() { Delay = Hour });
        await node.PublishAsync(topic, "now");
        await GossipPubSub.Get(node.System).Mediator
            .Ask(new Subscribe(topic, node.System.ActorOf(Props.Empty)));
        var rig = new GroupRig(topic);
        await using var worker = await rig.JoinAsync(node, "a");
        await rig.FinishedAsync(1, node);
    }

    [EventName("mark")]
    private sealed record Mark;

    private sealed class Unreliable : ReplicatedEntity<Mark, Mark, int>
    {
        public bool IsDown { get; set; } = true;

        protected internal override int Empty => 0;

        protected internal override Decision Decide(int state, Mark command) => Store(command);

        protected internal override int Apply(int state, Mark change, EventContext context) => 1;

        protected internal override Task OnStoredAsync(
            StoredEvent<Mark, int> stored, CancellationToken stop) =>
            IsDown ? throw new IOException("It is down.")
            : stored.Id == "hangs" ? new TaskCompletionSource().Task.WaitAsync(stop)
            : Task.CompletedTask;
    }
}
