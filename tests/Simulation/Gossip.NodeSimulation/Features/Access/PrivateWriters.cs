using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>Publishes and erases in the owned topic, and checks who is allowed to.</summary>
internal sealed class PrivateWriters(AccessFeature access)
{
    private const int EntryIdLength = 64;

    private static readonly Situation Refused = new("access: a revoked node refused a publish");
    private static readonly Situation Unaware =
        new("access: a node published before it learned of its revocation");
    private static readonly Situation Erased = new("access: a message was erased");

    private readonly Dictionary<string, PrivateMessage> _messages = [];

    /// <summary>For each entry that anyone may have erased, the keys whose calls have succeeded.
    /// </summary>
    private readonly Dictionary<EntryId, List<Did>> _erasures = [];

    public IReadOnlyDictionary<string, PrivateMessage> Messages => _messages;

    private World World => access.World;

    private TopicOwner Owner => access.Owner;

    public bool MayBeErased(PrivateMessage message) =>
        message.Entry is { } entry && _erasures.ContainsKey(entry);

    /// <summary>An erasure can be lost with a disk, or be withdrawn with its author.</summary>
    public bool MustBeErased(PrivateMessage message) => MayBeErased(message)
        && _erasures[message.Entry!.Value].Exists(key => !Owner.RightsOf(key).WasRevoked)
        && !World.Accidents.Include(FaultKinds.DiskLoss);

    public async Task PublishAsync(Instance instance, string marker)
    {
        var policy = await access.ReadPolicyAsync(instance);
        var message = new PrivateMessage(marker, instance.Node.Did, World.Now);
        _messages.Add(marker, message);
        var error = await Calls.TryAsync(async () =>
        {
            var receipt = await instance.Node.PublishAsync(Owner.Topic.Name.Value, marker);
            message.Entry = new(Hash.Read(Convert.FromHexString(receipt.Id[..EntryIdLength])));
        });
        instance.Note($"published {message}: {error.Result()}");

        var rights = Owner.RightsOf(message.Author);
        var isRefused = error?.Code == GossipErrorCodes.WriteRefused;
        message.IsIllegal = isRefused || (error is null && rights.DeniedAt < message.SentAt);
        World.Ledger.Count(error is null ? Unaware : Refused, rights.RevokedAt < message.SentAt);
        if (error is null && !rights.WasWriter)
        {
            access.Fail("uninvited-wrote", $"{instance} accepted {message} without the right.");
        }
        else if (error is null && rights.DeniedAt < message.SentAt
            && (Owner.HasSpread(rights.DeniedAt, message.SentAt) || (policy is { MayWrite: false }
                && await access.ReadPolicyAsync(instance) is { MayWrite: false })))
        {
            access.Fail("revoked-wrote", $"{instance} accepted {message} after its revocation.");
        }
        else if (isRefused && policy is { MayWrite: true } && !Owner.HasLostDisk
            && (!rights.WasRevoked || Owner.HasSpread(rights.AllowedAt, message.SentAt)))
        {
            access.Fail("writer-refused", $"{instance} refused {message}: {error!.Message}");
        }
    }

    public async Task EraseAsync(Instance instance, string marker)
    {
        if (_messages.GetValueOrDefault(marker) is not { Entry: { } entry } message)
        {
            return;
        }

        var key = instance.Node.Did;
        var isAllowed = key == message.Author || key == Owner.Key;
        if (isAllowed)
        {
            _erasures.TryAdd(entry, []);
        }

        var error = await Calls.TryAsync(() => instance.Node.EraseAsync(entry, force: true));
        instance.Note($"erased {message}: {error.Result()}");
        if (error is null && isAllowed)
        {
            _erasures[entry].Add(key);
            World.Ledger.Count(Erased);
            if ((await access.Readers.ReadAllAsync(instance)).Contains(message))
            {
                access.Fail("erasure-late", $"{instance} delivers {message} after erasing it.");
            }
        }
        else if (error is null && !MayBeErased(message))
        {
            access.Fail("erased-by-other", $"{instance} erased {message} of another node.");
        }
    }
}
