using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// An owned topic that all members join and try to use, while its owner invites and revokes them.
/// After the faults, the owner invites all, so that they can recover their messages and converge.
/// </summary>
internal sealed class AccessFeature : Feature
{
    /// <summary>What a node reports if it is invited late or is revoked.</summary>
    private static readonly string[] ExpectedProblems =
    [
        NodeProblemCodes.TopicNoPolicy, NodeProblemCodes.TopicNotInvited,
        NodeProblemCodes.TopicCatchingUp, NodeProblemCodes.MessagesWithdrawn,
    ];

    private readonly Dictionary<Machine, Did> _keys = [];

    public AccessFeature()
    {
        Owner = new(this);
        Writers = new(this);
        Readers = new(this);
    }

    public override string Name => "access";

    public override bool WorksInSeats => false;

    public TopicOwner Owner { get; }

    public PrivateWriters Writers { get; }

    public PrivateReaders Readers { get; }

    public override void Plan(Planner plan)
    {
        PlanRights(plan);
        foreach (var (at, author) in plan.PickCalls(10, 20))
        {
            var number = plan.NextNumber();
            plan.Add(at, $"publish at={author} n={number}");
            if (plan.Dice.Chance(0.25))
            {
                var eraser = plan.Dice.Pick(author, plan.Members[0], plan.PickMember());
                plan.Add(at + plan.Dice.Seconds(0, 15), $"erase at={eraser} n={number}");
            }
        }

        foreach (var at in plan.PickMoments(4, 10))
        {
            plan.Add(at, $"read at={plan.PickMember()}");
        }
    }

    public override void OnStarted(Instance instance)
    {
        _keys[instance.Machine] = instance.Node.Did;
        instance.KeepRunning("private topic", () => JoinAsync(instance));
    }

    public override void Execute(Command step)
    {
        var marker = Markers.Of(Name, step.Number("n"));
        switch (step.Verb)
        {
            case "invite":
                Owner.Invite(FindKeys(step), writes: !step.Has("read-only"));
                break;
            case "revoke":
                Owner.Revoke(FindKeys(step));
                break;
            case "publish":
                UseTopic(step, instance => Writers.PublishAsync(instance, marker));
                break;
            case "erase":
                UseTopic(step, instance => Writers.EraseAsync(instance, marker));
                break;
            case "read":
                UseTopic(step, Readers.ReadAllAsync);
                break;
            default:
                throw step.Unknown();
        }
    }

    public override void OnHealed() => InviteAll();

    public override async Task AuditAsync(Instance instance)
    {
        await Readers.ReadAllAsync(instance);

        // A restored owner can learn of its earlier revocations after it has invited all.
        if (Owner.HasLostDisk && instance.Machine == Owner.Machine)
        {
            InviteAll();
        }
    }

    public override IEnumerable<Finding> FindUnmet() => Readers.FindUnmet();

    /// <summary>When nobody can invite a node any more, it has to give up what it cannot use.
    /// </summary>
    public override Task? StartRemedy(Instance instance, NodeProblem problem) => problem.Code switch
    {
        _ when !IsAboutTopic(problem) || Readers.HasOwner || !Owner.HasLostDisk => null,
        NodeProblemCodes.TopicNoPolicy or NodeProblemCodes.TopicNotInvited =>
            instance.Node.LeaveTopicAsync(problem.Topic!, force: true),
        NodeProblemCodes.MessagesWithdrawn => instance.Node.Withdrawn.DiscardAsync(problem.Topic!),
        _ => null,
    };

    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        IsAboutTopic(problem) && ExpectedProblems.Contains(problem.Code);

    public override bool ExpectsWarning(string name, string text) =>
        text.Contains($"'{Name}@", StringComparison.Ordinal)
        && ExpectedProblems.Any(code => text.Contains(code, StringComparison.Ordinal));

    /// <summary>Returns null if the node has not joined the topic.</summary>
    public async Task<PolicyView?> ReadPolicyAsync(Instance instance) =>
        (await instance.Node.TopicsAsync()).FirstOrDefault(t => t.Id == Owner.Topic.Id)?.Policy;

    private static void PlanRights(Planner plan)
    {
        var others = plan.Members.Skip(1).ToList();
        foreach (var member in others.Where(_ => plan.Dice.Chance(0.8)))
        {
            plan.Add(plan.Dice.Seconds(1, 5), $"invite at={member}");
        }

        foreach (var at in others.Count > 0 ? plan.PickMoments(1, 4) : [])
        {
            // The node gets its right back, so that the next revocation has messages to cut.
            var (member, pause) = (plan.PickFrom(others), plan.Dice.Pick(0.1, 8, 25));
            plan.Add(at, $"{plan.Dice.Pick("revoke", "revoke", "invite read-only")} at={member}");
            foreach (var offset in new[] { -0.5, 0, 0.05, 4, pause + 4 })
            {
                var author = plan.Dice.Pick(member, member, plan.Members[0]);
                plan.Add(at + offset, $"publish at={author} n={plan.NextNumber()}");
            }

            if (plan.Dice.Chance(0.85))
            {
                plan.Add(at + pause, $"invite at={member}");
            }
        }
    }

    private bool IsAboutTopic(NodeProblem problem) =>
        Owner.Key is not null && problem.Topic == Owner.Topic.Name.Value;

    private Did[] FindKeys(Command step) =>
        _keys.TryGetValue(World.Balance(step.Text("at")), out var key) ? [key] : [];

    private void InviteAll() => Owner.Invite([.. _keys.Values], writes: true);

    private void UseTopic(Command step, Func<Instance, Task> use)
    {
        if (Owner.Key is not null)
        {
            StartAt(step, instance => Calls.TryAsync(() => use(instance)));
        }
    }

    private async Task JoinAsync(Instance instance)
    {
        while (Owner.Key is null)
        {
            await (instance.Machine == Owner.Machine
                ? Owner.CreateTopicAsync(instance.Node)
                : instance.DelayAsync(1.Seconds()));
        }

        await instance.Node.JoinAsync(Owner.Topic);
        instance.KeepRunning("private reader", () => Readers.FollowAsync(instance));
    }
}
