using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// Runs a node of an open network beside the members. It has their network name and the topics of
/// each <see cref="TopicFeature"/>, where it publishes and reads, and it dials them throughout the
/// story. It has no member secret, or with "other-secret" a wrong one.
/// </summary>
/// <remarks>
/// The stranger is no fault, so the members must keep all their promises, and have no problem.
/// </remarks>
internal sealed class StrangerFeature : DeploymentFeature
{
    public const string FeatureName = "stranger";

    private const string Text = "the message of the stranger";

    /// <summary>A node logs this event if a peer refuses it, or has another secret.</summary>
    private const string RefusalEvent = "Problem";

    /// <summary>It is shorter than any topic's retention, so there is always a message to leak.
    /// </summary>
    private static readonly TimeSpan PublishInterval = TimeSpan.FromSeconds(5);

    private static readonly Situation Refused = new("stranger: a member refused it");

    private Machine _machine = null!;
    private string[] _bootstrap = [];

    public override string Name => FeatureName;

    private IEnumerable<string> Topics =>
        World.Features.OfType<TopicFeature>().Select(feature => feature.Topic);

    private bool WasRefused => _machine.Instance?.Warnings.Contains(RefusalEvent) == true;

    /// <summary>Examines a message that a reader of a member has received.</summary>
    public static void CheckDelivery(World world, Message<string> delivery)
    {
        if (delivery.Value == Text)
        {
            world.Ledger.Add(new(
                $"{FeatureName}.reaches-member", $"A member has delivered {Text}."));
        }
    }

    public override string PlanSettings(Dice dice) => dice.Pick("", "other-secret");

    public override bool RunsOn(Machine machine) => machine.IsStranger;

    public override void Prepare()
    {
        _machine = new(World, FeatureName) { IsStranger = true };
        _bootstrap = [.. World.Story.Members.Select(World.GetMachine).Select(CreateAddress)];
        _machine.StartUnlessHeld();
    }

    public override GossipOptions Configure(Machine machine, GossipOptions options) => options with
    {
        MembersOnly = false,
        MemberSecretFile = null,
        MemberSecret = Settings.Has("other-secret")
            ? Convert.ToBase64String("The secret of another cluster."u8)
            : null,
        Bootstrap = [.. _bootstrap],
        Topics = [.. Topics.Select(topic => TopicRef.Parse(topic))],
    };

    public override void OnStarted(Instance instance)
    {
        foreach (var topic in Topics)
        {
            instance.Start(() => ReadAsync(instance, topic));
            instance.Start(() => PublishAsync(instance, topic));
        }
    }

    /// <summary>The other checks would also pass if the stranger had reached nobody.</summary>
    public override IEnumerable<Finding> FindUnmet() => WasRefused || !World.Story.CanDialAll
        ? []
        : [Describe("never-refused", "The stranger has logged no refusal.")];

    public override void OnFinished()
    {
        World.Ledger.Count(Refused, WasRefused);
        _machine.HoldDown(Ending.Stop, () => { });
    }

    /// <summary>A member logs whom it refuses.</summary>
    public override bool ExpectsWarning(string name, string text) =>
        text.StartsWith("Refused ", StringComparison.Ordinal)
        && text.Contains($" at {_machine.Host}:", StringComparison.Ordinal);

    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        instance.Machine.IsStranger;

    /// <summary>
    /// It waits first, because its message crashes a member's reader, which would hide a leak in
    /// the other direction.
    /// </summary>
    private static async Task PublishAsync(Instance instance, string topic)
    {
        while (instance.IsServing)
        {
            await Task.Delay(PublishInterval, instance.Process.Clock, instance.Stopping);
            await instance.Node.PublishAsync(topic, Text);
        }
    }

    /// <summary>An instance with a seat has a new address at each start.</summary>
    private string CreateAddress(Machine member) => member.Database is not null
        ? World.Network.AddBalancer(member.Hardware, 7700, () => SeatsFeature.AddressOf(member))
        : member.PeerAddress;

    private async Task ReadAsync(Instance instance, string topic)
    {
        await foreach (var message in
            instance.Node.SubscribeAsync<string>(topic, new(), instance.Stopping))
        {
            if (message.Value != Text)
            {
                Fail("reads-member", $"The stranger has {message.Value}.");
            }
        }
    }
}
