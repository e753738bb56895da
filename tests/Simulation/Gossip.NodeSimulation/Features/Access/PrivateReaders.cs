using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>Reads the owned topic, checks what each node may deliver, and compares the nodes.
/// </summary>
internal sealed class PrivateReaders(AccessFeature access)
{
    private readonly Dictionary<Machine, Reading> _readings = [];
    private readonly HashSet<PrivateMessage> _heldByOwner = [];

    /// <summary>Whether the owner's key and its policy were in use at the last reading.</summary>
    public bool HasOwner =>
        _readings.GetValueOrDefault(Owner.Machine) is { Policy.MayGovern: true };

    private World World => access.World;

    private TopicOwner Owner => access.Owner;

    public async Task FollowAsync(Instance instance)
    {
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            Owner.Topic.Name.Value, new(), instance.Stopping))
        {
            CheckDelivery(instance, delivery);
        }
    }

    /// <summary>Records what the owner has received, which a revocation must keep.</summary>
    public async Task RecordHeldAsync(Instance owner, Did author) =>
        _heldByOwner.UnionWith((await ReadAllAsync(owner)).Where(held => held.Author == author));

    /// <summary>Returns the messages of which the node delivers the original.</summary>
    public async Task<List<PrivateMessage>> ReadAllAsync(Instance instance)
    {
        if (await access.ReadPolicyAsync(instance) is not { } policy)
        {
            _readings.Remove(instance.Machine);
            return [];
        }

        List<PrivateMessage> held = instance.Machine == Owner.Machine ? [.. _heldByOwner] : [];
        var deliveries = await instance.Node
            .SubscribeAsync<string>(Owner.Topic.Name.Value, new() { StopAtEnd = true })
            .ToListAsync(instance.Stopping);
        deliveries.ForEach(delivery => CheckDelivery(instance, delivery));
        var reading = new Reading(instance.Machine, instance.Node.Did, policy, deliveries);
        _readings[instance.Machine] = reading;
        if (await access.ReadPolicyAsync(instance) is { } later
            && later.Members.SequenceEqual(policy.Members))
        {
            CheckRevocations(reading);
        }

        var originals = access.Writers.Messages.Values.Where(reading.HasOriginal).ToList();
        if (held.Except(originals).FirstOrDefault(m => !access.Writers.MayBeErased(m)) is { } gone
            && !Owner.HasLostDisk && !World.Accidents.Include(FaultKinds.Fork))
        {
            access.Fail("held-withdrawn", $"The owner no longer delivers {gone}.");
        }

        return originals;
    }

    public IEnumerable<Finding> FindUnmet()
    {
        // With an owner, all nodes are invited in the end. Without one, a revoked node stays out.
        var invited = _readings.Values
            .Where(node => HasOwner
                || (node.Lists(node.Key) && !Owner.RightsOf(node.Key).WasRevoked))
            .ToList();
        var disagreements = invited.Where(node => node.Rights != invited[0].Rights).Select(node =>
            access.Describe("rights-diverged", $"{node} and {invited[0]} list different rights."));
        return disagreements.Concat(
            access.Writers.Messages.Values.SelectMany(message => FindUnmet(message, invited)));
    }

    private static bool IsCopy(Message<string> delivery) =>
        delivery.Headers.ContainsKey("gossip-original");

    private IEnumerable<Finding> FindUnmet(PrivateMessage message, List<Reading> invited)
    {
        if (access.Writers.MustBeErased(message)
            && invited.Find(node => node.HasOriginal(message)) is { } holder)
        {
            yield return access.Describe("not-erased", $"{holder} still delivers {message}.");
        }

        var lacking = invited.FindAll(node => !node.Has(message));
        var text = $"{message} is missing at {string.Join(", ", lacking)}.";
        if (lacking.Count > 0 && IsOwed(message))
        {
            yield return access.Describe("lost", text);
        }
        else if (lacking.Count > 0 && lacking.Count < invited.Count)
        {
            var check = access.Writers.MayBeErased(message) ? "erasure-diverged" : "diverged";
            yield return access.Describe(check, text);
        }
    }

    /// <summary>Without an owner, the only copy can be on a node that nobody can invite.</summary>
    private bool IsOwed(PrivateMessage message) => message.Entry is not null && HasOwner
        && !access.Writers.MayBeErased(message) && !World.Copies.WasDestroyed(message.Marker);

    private void CheckDelivery(Instance instance, Message<string> delivery)
    {
        var message = access.Writers.Messages[delivery.Value];
        var reader = Owner.RightsOf(instance.Node.Did);
        if (!reader.WasInvited)
        {
            access.Fail("uninvited-read", $"{instance} read {message} without an invitation.");
        }

        // If the owner is the only other node, none can be unaware of the revocation.
        var isOnlySource = World.Machines.Count(access.RunsOn) == 2 && message.Author == Owner.Key;
        if (Owner.HasSpread(reader.RevokedAt, message.SentAt)
            || (isOnlySource && !Owner.HasLostDisk && reader.RevokedAt < message.SentAt))
        {
            access.Fail("revoked-read", $"{instance} read {message} after its revocation.");
        }

        if (message.IsIllegal && instance.Machine == Owner.Machine && !IsCopy(delivery)
            && !Owner.HasLostDisk)
        {
            access.Fail("illegal-delivered", $"{instance} got {message} of a non-writer.");
        }

        if (!Owner.RightsOf(Did.Parse(delivery.Author)).WasWriter)
        {
            access.Fail("uninvited-author", $"{instance} got {message} from {delivery.Author}.");
        }

        if (!IsCopy(delivery) && delivery.Author != message.Author.ToString())
        {
            access.Fail("wrong-author", $"{instance} attributes {message} to {delivery.Author}.");
        }
    }

    /// <summary>A node that has a revocation delivers nothing that was written after it.</summary>
    private void CheckRevocations(Reading node)
    {
        foreach (var message in access.Writers.Messages.Values.Where(node.HasOriginal))
        {
            if (Owner.RightsOf(message.Author).RevokedAt < message.SentAt
                && !node.Lists(message.Author) && !Owner.HasLostDisk)
            {
                access.Fail("revocation-ignored", $"{node} delivers {message} of a revoked node.");
            }
        }
    }

    private sealed record Reading(
        Machine Machine, Did Key, PolicyView Policy, List<Message<string>> Deliveries)
    {
        public string Rights => string.Join(
            ' ', Policy.Members.Select(m => $"{m.Did}={m.Right}").Order(StringComparer.Ordinal));

        public bool Lists(Did key) => Policy.Members.Any(member => member.Did == key);

        public bool Has(PrivateMessage message) =>
            Deliveries.Exists(delivery => delivery.Value == message.Marker);

        public bool HasOriginal(PrivateMessage message) =>
            Deliveries.Exists(delivery => delivery.Value == message.Marker && !IsCopy(delivery));

        public override string ToString() => Machine.Name;
    }
}
