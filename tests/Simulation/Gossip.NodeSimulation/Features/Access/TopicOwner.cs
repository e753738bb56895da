using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>Creates the owned topic on the first member, and changes its rights there.</summary>
internal sealed class TopicOwner(AccessFeature access)
{
    /// <summary>Within this time, a change reaches all nodes that no fault affects.</summary>
    private static readonly TimeSpan SpreadTime = TimeSpan.FromSeconds(3);

    private readonly Dictionary<Did, Rights> _rights = [];

    /// <summary>The instance on which a change is running. Concurrent ones would have no order.
    /// </summary>
    private Instance? _busy;

    public Machine Machine => World.GetMachine(World.Story.Members[0]);

    /// <summary>The key that has created the topic; null until then.</summary>
    public Did? Key { get; private set; }

    public TopicRef Topic { get; private set; }

    /// <summary>Whether it may have forgotten changes that it had completed.</summary>
    public bool HasLostDisk => World.Accidents.Include(FaultKinds.DiskLoss, Machine);

    private World World => access.World;

    public Rights RightsOf(Did key)
    {
        _rights.TryAdd(key, key == Key
            ? new() { WasInvited = true, WasWriter = true, DeniedAt = null }
            : new());
        return _rights[key];
    }

    /// <summary>Whether all nodes must have learned of a change of rights before a time.</summary>
    public bool HasSpread(TimeSpan? changedAt, TimeSpan before) => changedAt is { } at
        && at + SpreadTime < before && !World.Accidents.Include(FaultKinds.DiskLoss)
        && !World.Accidents.Disturb(~FaultKinds.Clock, at, at + SpreadTime);

    public async Task CreateTopicAsync(GossipNode node)
    {
        var name = TopicName.Of(access.Name, node.Did);
        var existing = (await node.TopicsAsync()).FirstOrDefault(status => status.Name == name);
        Topic = existing is null
            ? await node.Policies.CreateAsync(access.Name, new())
            : new TopicRef(existing.Id, name);
        Key = node.Did;
    }

    public void Invite(IReadOnlyList<Did> keys, bool writes) => StartChange(async owner =>
    {
        foreach (var key in keys.Where(key => key != Key))
        {
            var error = await TryInviteAsync(owner, key, writes);
            if (error?.Code == GossipErrorCodes.AlreadyInvited)
            {
                await RevokeAsync(owner, key);
                await TryInviteAsync(owner, key, writes);
            }
        }
    });

    public void Revoke(IReadOnlyList<Did> keys) => StartChange(async owner =>
    {
        foreach (var key in keys.Where(key => key != Key))
        {
            await RevokeAsync(owner, key);
        }
    });

    private void StartChange(Func<Instance, Task> change)
    {
        var owner = Machine.Serving;
        owner?.Start(async () =>
        {
            if (owner.Node.Did == Key && _busy != owner)
            {
                _busy = owner;
                await change(owner);
                _busy = null;
            }
        });
    }

    private async Task<GossipException?> TryInviteAsync(Instance owner, Did key, bool writes)
    {
        var rights = RightsOf(key);
        rights.WasInvited = true;
        rights.WasWriter |= writes;
        rights.RevokedAt = null;
        rights.DeniedAt = writes ? null : rights.DeniedAt;
        var error = await Calls.TryAsync(
            () => owner.Node.Policies.InviteAsync(Topic.Name, key, new() { Writes = writes }));
        owner.Note($"invited {key}: {error.Result()}");
        if (error is null)
        {
            rights.AllowedAt ??= writes ? World.Now : null;
            await CheckPolicyAsync(owner, key, writes ? "writer" : "reader");
        }

        return error;
    }

    private async Task RevokeAsync(Instance owner, Did key)
    {
        var rights = RightsOf(key);
        if (rights.AllowedAt is not null)
        {
            await Calls.TryAsync(() => access.Readers.RecordHeldAsync(owner, key));
        }

        rights.WasRevoked = rights.WasInvited;
        rights.AllowedAt = null;
        var error = await Calls.TryAsync(() => owner.Node.Policies.RevokeAsync(Topic.Name, key));
        owner.Note($"revoked {key}: {error.Result()}");
        if (error is null)
        {
            rights.RevokedAt ??= World.Now;
            rights.DeniedAt ??= World.Now;
            await CheckPolicyAsync(owner, key, right: null);
        }
    }

    private async Task CheckPolicyAsync(Instance owner, Did key, string? right) =>
        await Calls.TryAsync(async () =>
        {
            var members = (await access.ReadPolicyAsync(owner))?.Members ?? [];
            var listed = members.FirstOrDefault(member => member.Did == key)?.Right;
            if (listed != right && !HasLostDisk)
            {
                access.Fail("wrong-right", $"{owner} lists {key} as '{listed}', not '{right}'.");
            }
        });
}
