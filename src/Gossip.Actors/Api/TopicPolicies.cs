using System.Text;

namespace Gossip.Actors;

/// <summary>
/// Commands for topics with an owner: create, invite, revoke. A call is durable here when it
/// completes, and takes effect at other nodes when they receive it.
/// </summary>
public sealed class TopicPolicies
{
    private readonly TopicAdministration _topics;

    internal TopicPolicies(TopicAdministration topics) => _topics = topics;

    /// <summary>
    /// Creates a topic that this node owns, and carries it. Give its <see cref="TopicRef"/>, as
    /// text, to the identities that you invite.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-exists, topic-label, policy-terms, store-…, stopped.
    /// </exception>
    public Task<TopicRef> CreateAsync(
        string label, PolicyTerms terms, CancellationToken stop = default)
    {
        if (TopicName.Refusal(label) is { } refusal || label.Contains('@', StringComparison.Ordinal)
            || label.Length > TopicName.LabelBytesMax)
        {
            throw new GossipException(
                "topic-label",
                $"'{label}' is not a valid topic label. Use 1 to {TopicName.LabelBytesMax} "
                + "characters from letters, digits, . _ - and /. The label of a memory topic "
                + $"begins with '{TopicName.MemoryPrefix}', which counts toward that length.");
        }

        Check(terms);
        return _topics.CreateAsync(label, terms, 0, stop).AbandonOn(stop);
    }

    /// <summary>
    /// Allows an identity to read, and to write if the terms say so. Nothing changes if it already
    /// may.
    /// </summary>
    /// <exception cref="GossipException">
    /// policy-terms, topic-unknown, topic-public, policy-refused, already-invited, store-…,
    /// stopped.
    /// </exception>
    public Task InviteAsync(
        TopicName topic, Did who, TopicInvitation terms, CancellationToken stop = default)
    {
        if (terms.EntriesMax is < 0 or >= Dot.SeqMax)
        {
            throw new GossipException(
                "policy-terms",
                $"entries-max must be from 0 (no limit) to 2^53, not {terms.EntriesMax}.");
        }

        if (terms is { Checkpoints: true } and not { Writes: true, EntriesMax: 0 })
        {
            throw new GossipException("policy-terms",
                "A checkpointer must have write access without an entry limit.");
        }

        return GovernAsync(
            topic,
            new PolicyCommand.Invite(who, terms.Writes, terms.EntriesMax, AddressOf(terms.Address))
            {
                Checkpoints = terms.Checkpoints,
            },
            stop);
    }

    /// <summary>
    /// Revokes all rights of an identity. Its entries that are held here stay; what it writes from
    /// then on is ignored. An owner can revoke a successor even after it has taken over, and is
    /// then the owner again.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, topic-public, policy-refused, member-unknown, store-…, stopped.
    /// </exception>
    public Task RevokeAsync(TopicName topic, Did who, CancellationToken stop = default) =>
        GovernAsync(topic, new PolicyCommand.Revoke(who), stop);

    /// <summary>
    /// Appoints a delegate, which may invite and revoke, or a successor, which may replace the
    /// owner.
    /// </summary>
    /// <exception cref="GossipException">As <see cref="RevokeAsync"/>.</exception>
    public Task AppointAsync(
        TopicName topic, Did who, PolicyRole role, CancellationToken stop = default) =>
        GovernAsync(topic, new PolicyCommand.Appoint(who, role), stop);

    /// <summary>
    /// Takes over a topic of which this node is the appointed successor: after the last policy
    /// entry that it holds, its own policy entries count instead of the owner's. It is invited to
    /// write, too. If the owner ever revokes this node, the take-over is void.
    /// </summary>
    /// <exception cref="GossipException">As <see cref="RevokeAsync"/>.</exception>
    public Task TakeOverAsync(TopicName topic, CancellationToken stop = default) =>
        GovernAsync(topic, new PolicyCommand.TakeOver(), stop);

    /// <summary>
    /// Lets this node exchange entries with a member that it knows only from the policy that an
    /// unknown peer offered (<see cref="MemberView.IsUnconfirmed"/>). First make sure that the
    /// member has not been revoked. Nothing changes if the member is confirmed already.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, topic-public, member-unknown, store-…, stopped.
    /// </exception>
    public Task ConfirmAsync(TopicName topic, Did who, CancellationToken stop = default) =>
        GovernAsync(topic, new PolicyCommand.Confirm(who), stop);

    /// <exception cref="GossipException">policy-terms; as <see cref="RevokeAsync"/>.</exception>
    public Task SetTermsAsync(TopicName topic, PolicyTerms terms, CancellationToken stop = default)
    {
        Check(terms);
        return GovernAsync(topic, new PolicyCommand.SetTerms(terms), stop);
    }

    private Task GovernAsync(TopicName topic, PolicyCommand wish, CancellationToken stop) =>
        _topics.GovernAsync(topic, wish, stop);

    /// <summary>
    /// The address as members dial it; empty when unknown. It is signed into the policy for good,
    /// so an unusable one is refused first.
    /// </summary>
    private static string AddressOf(string? text) =>
        string.IsNullOrEmpty(text) ? ""
        : HostAndPort.TryParse(text) is { Port: > 0 } address
            && Encoding.UTF8.GetByteCount($"{address}") <= ProtocolLimits.AddressBytesMax
            ? $"{address}"
        : throw new GossipException(
            "policy-terms",
            $"address must be host:port with a port from 1 to 65535, not '{text}'.");

    private void Check(PolicyTerms terms)
    {
        if (_topics.RefusalOf(terms.Scope) is { } refusal)
        {
            throw new GossipException("policy-terms", $"scope: {refusal}.");
        }

        if (terms.MinTrust is not (>= 0 and <= 1))
        {
            throw new GossipException(
                "policy-terms", $"min-trust must be a score from 0 to 1, not {terms.MinTrust}.");
        }

        if (!Enum.IsDefined(terms.Kind))
        {
            throw new GossipException("policy-terms", $"kind has the unknown value {terms.Kind}.");
        }

        if (terms is { MinTrust: > 0, Kind: not TopicKind.TrustGated })
        {
            throw new GossipException(
                "policy-terms",
                "min-trust applies only to a trust-gated topic, and this one would be private. "
                + "Choose the kind trust-gated, or omit min-trust.");
        }

        if (terms.Keep < TimeSpan.Zero || terms.KeepBytes < 0)
        {
            throw new GossipException(
                "policy-terms", "keep and keep-bytes must not be negative. Use 0 for no limit.");
        }

        if (terms.Keep > TimeSpan.Zero && terms.Keep < TimeSpan.FromSeconds(1))
        {
            throw new GossipException(
                "policy-terms",
                $"keep must be a whole number of seconds, or 0 for no limit, not {terms.Keep}.");
        }

        // Terms that no node can read would close the topic for good.
        if (terms.Keep.TotalSeconds > PolicyTerms.KeepSecondsMax || terms.KeepBytes >= Dot.SeqMax)
        {
            throw new GossipException(
                "policy-terms",
                $"keep must be at most {PolicyTerms.KeepSecondsMax} s, and keep-bytes must be "
                + "below 2^53.");
        }
    }
}

/// <summary>Rights that an invitation grants. Reading is always included.</summary>
public sealed record TopicInvitation
{
    public bool Writes { get; init; } = true;

    /// <summary>
    /// Whether it writes the checkpoints of replicated entities from now on, in place of the
    /// founder. It can then set any state, for good. Only the owner grants this, to one at a time.
    /// </summary>
    public bool Checkpoints { get; init; }

    /// <summary>Most entries in each of its logs, by sequence number; 0: no limit.</summary>
    public long EntriesMax { get; init; }

    /// <summary>Address, host:port, at which members may dial it; null: unknown.</summary>
    public string? Address { get; init; }
}
