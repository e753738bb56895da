using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// A topic's policy as this node holds it: empty until it has arrived. <paramref name="Problem"/>
/// says why nobody has permissions, or why this node has lost them.
/// </summary>
public sealed record PolicyView(
    Did? Owner,
    PolicyTerms? Terms,
    ImmutableArray<MemberView> Members,
    bool MayWrite,
    bool MayGovern,
    string? Problem)
{
    /// <summary>Whether the policy lets this node read the topic.</summary>
    internal bool MayRead { get; init; }

    /// <inheritdoc cref="Permissions.RotatedWriters"/>
    internal ImmutableArray<Did> RotatedWriters { get; init; } = [];

    /// <inheritdoc cref="Permissions.FormerWriters"/>
    internal ImmutableArray<FormerWriter> FormerWriters { get; init; } = [];

    /// <inheritdoc cref="Permissions.RotatedInvitations"/>
    internal ImmutableArray<RotatedKeys> RotatedInvitations { get; init; } = [];

    /// <summary>Whether this node is the one that writes checkpoints of entities.</summary>
    internal bool IsCheckpointer { get; init; }

    /// <inheritdoc cref="Permissions.CheckpointGrants"/>
    internal ImmutableArray<InvitationId> CheckpointGrants { get; init; } = [];

    /// <summary>Whether checkpoints count in the log that this node writes.</summary>
    internal bool MayCheckpoint { get; init; }

    internal CheckpointAcknowledgements Acknowledgements { get; init; } =
        CheckpointAcknowledgements.None;

    /// <summary>Whether the terms limit the age or size of the topic.</summary>
    internal bool IsBounded => Terms is { Keep.Ticks: > 0 } or { KeepBytes: > 0 };

    /// <inheritdoc cref="TopicState.IsOverQuota"/>
    internal bool IsOverQuota { get; init; }

    /// <summary>Those that are in force.</summary>
    internal ImmutableArray<InvitationId> Invitations { get; init; } = [];

    internal ImmutableArray<InvitationId> RevokedInvitations { get; init; } = [];

    internal static PolicyView Of(Permissions permissions, Did self) =>
        Of(permissions, self, permissions.DelegationOf(self)) with
        {
            IsCheckpointer = permissions.Checkpointer?.Equals(self)
                ?? permissions.WritesUnder(self) == permissions.OwnersAdmission,
            MayRead = permissions.Readers.Allow(self),
            RotatedWriters = [.. permissions.RotatedWriters],
            FormerWriters = [.. permissions.FormerWriters],
            RotatedInvitations = [.. permissions.RotatedInvitations],
            CheckpointGrants = [.. permissions.CheckpointGrants],
            MayCheckpoint = permissions.WritesUnder(self) is { } under
                && permissions.CheckpointGrants.Contains(under),
            RevokedInvitations = [.. permissions.RevokedInvitations],
            Invitations = [.. permissions.Admitted.Select(invitation => invitation.Under)],
        };

    private static PolicyView Of(Permissions permissions, Did self, PolicyDelegation? ours) => new(
        permissions.Owner,
        permissions.Terms,
        [
            .. from i in permissions.Admitted
               orderby i.Said.Author
               let right = i.Said.Checkpoints ? MemberRight.Checkpointer
                   : i.Said.Writes ? MemberRight.Writer : MemberRight.Reader
               select new MemberView(
                   i.Said.Author,
                   EnumText<MemberRight>.Of(right),
                   i.Said.EntriesMax,
                   i.Said.Address)
               {
                   IsByTrust = i.Said.IsByTrust,
                   MayRevoke = ours is not null && !i.Said.Author.Equals(permissions.Owner)
                       && permissions.MayRevoke(ours, i.Under),
               },
            .. from a in permissions.Appointed
               orderby a.Author
               let right = a.Role == PolicyRole.Delegate ? MemberRight.Delegate
                   : a.MayAct ? MemberRight.OwnerBySuccession : MemberRight.Successor
               select new MemberView(a.Author, EnumText<MemberRight>.Of(right), 0, ""),
        ],
        permissions.WritesUnder(self) is not null,
        ours is not null && permissions.MayAct(ours),
        permissions.IsUnreadable
            ? "This version cannot read an entry of the policy. The topic is unavailable on this "
                + "node until you upgrade it."
            : permissions.Owner is null
                ? "The policy has not arrived yet. Connect to the owner, or to another node that "
                    + "knows of this node's invitation. If the topic is regional, only nodes of "
                    + "its region receive it (gossip.region)."
                : LostOwnershipOf(permissions, self));

    internal PolicyView WithUnconfirmed(ImmutableSortedSet<Did> keys) => this with
    {
        Members = ImmutableArray.CreateRange(
            Members, m => keys.Contains(m.Did) ? m with { IsUnconfirmed = true } : m),
    };

    /// <summary>Explains why this node no longer owns the topic; null if it lost nothing.</summary>
    internal static string? LostOwnershipOf(Permissions permissions, Did self) =>
        permissions.Readers.Allow(self) ? null
        : permissions.ReplacedDelegationOf(self) is not null
            ? "A successor has taken over this topic, so this node no longer reads or writes it. "
                + "Revoking the successor makes this node the owner again, and withdraws what the "
                + "successor and those whom it invited have written since."
        : permissions.IsVoidedSuccessor(self)
            ? "This node's appointment as successor was revoked, so its take-over is void. It no "
                + "longer reads or writes this topic."
        : null;
}

/// <summary>Right: reader, writer, checkpointer, delegate, successor or owner-by-succession.
/// </summary>
public sealed record MemberView(Did Did, string Right, long EntriesMax, string Address)
{
    /// <summary>Whether the automatic inviter invited the member.</summary>
    public bool IsByTrust { get; init; }

    /// <summary>Whether this node may revoke the membership.</summary>
    public bool MayRevoke { get; init; }

    /// <summary>
    /// Whether this node exchanges no entries with the member yet, because it learned of it only
    /// from a peer that it did not know. See <see cref="TopicPolicies.ConfirmAsync"/>.
    /// </summary>
    public bool IsUnconfirmed { get; init; }

    internal MemberRight? Granted => EnumText<MemberRight>.Parse(Right);

    /// <summary>Whether the owner has appointed the member, instead of inviting it.</summary>
    internal bool IsAppointed =>
        Granted is MemberRight.Delegate or MemberRight.Successor or MemberRight.OwnerBySuccession;
}

/// <summary>
/// Known peer. State is connected, dialing, waiting, known: its address is, and there are enough
/// others, or away: neither connected nor dialed. Times are Unix milliseconds, 0 for never.
/// </summary>
public sealed record PeerView(
    string? Did,
    string Address,
    string State,
    long LastSeen,
    int Attempts,
    int Successes,
    string? LastError)
{
    /// <summary>
    /// The name that the peer gave itself; null for none. It proves nothing, unlike the DID.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>Name of the region that the peer says it is in; empty for none.</summary>
    public string Region { get; init; } = "";

    /// <summary>
    /// Milliseconds by which the peer's clock is ahead of this node's; negative if it is behind.
    /// Null while the peer is not connected, and for a peer that does not send its time.
    /// </summary>
    public long? ClockOffset { get; init; }

    /// <summary>
    /// Whether the connection passes through the shared database, because neither instance can dial
    /// the other.
    /// </summary>
    public bool ViaDatabase { get; init; }

    internal PeerPresence? Presence => EnumText<PeerPresence>.Parse(State);

    internal bool IsConnected => Presence == PeerPresence.Connected;

    /// <summary>Whether this node dials the address; otherwise the peer only claims it.</summary>
    internal bool IsDialed { get; init; }

    /// <inheritdoc cref="DialTarget.IsOccupied"/>
    internal bool IsOccupied { get; init; }

    /// <summary>This node's trust in the peer, and the reason.</summary>
    public PeerReputation Reputation { get; init; } = PeerReputation.Unknown;

    /// <summary>Null when the peer is not on the cluster's list.</summary>
    public ClusterMemberView? Member { get; init; }
}

/// <summary>
/// A member of the Akka cluster, as the cluster sees it. Status is Akka's: joining, weakly-up, up,
/// leaving, exiting or down; a member that is down leaves the list once all others agree.
/// GoneSince: when it became unreachable or down, in Unix milliseconds; null while it is neither.
/// </summary>
public sealed record ClusterMemberView(string Address, string Status, long? GoneSince)
{
    /// <summary>The hash of its key if the member only dials out; otherwise null.</summary>
    internal string? DialerLabel { get; init; }
}

/// <summary>
/// Another process that runs with this node's key: the address it connected from or, when only its
/// entries are seen, the log that it writes. Times are Unix milliseconds.
/// </summary>
public sealed record DuplicateIdentityView(
    string Address, LogId? Log, long FirstSeen, long LastSeen, bool IsConnected);

/// <summary>Slots that this node holds and a connected peer has not claimed yet.</summary>
public sealed record LagView(string Did, long Behind, bool IsEqual, long ComparedAt);

/// <summary>
/// A peer that was silent for longer than the threshold, since when (Unix milliseconds), and
/// whether it is connected again: then a round has still to find both sides equal.
/// </summary>
public sealed record PartitionView(string Did, long SilentSince, bool IsBack)
{
    /// <inheritdoc cref="PeerView.Name"/>
    public string? Name { get; init; }

    /// <summary>Where the peer listened last; null if that is unknown.</summary>
    public string? Address { get; init; }
}

/// <summary>
/// A stored entry that is not delivered yet, and what it waits for: an entry of another log, or the
/// one before it in its own log.
/// </summary>
public sealed record BlockedView(Dot Entry, Dot WaitsFor)
{
    /// <summary>The first missing slot of the entry's own log; 0 if it waits for another log.
    /// </summary>
    internal long GapStart { get; init; }
}

/// <summary>Slots of a log that no peer could serve: delivery went on without them.</summary>
public sealed record LostView(LogId Log, IntervalSet Slots);

/// <summary>Result of a round.</summary>
public sealed record SyncResult(
    string Did,
    bool IsEqual,
    string Outcome,
    long Sent,
    long Received,
    double Seconds)
{
    /// <summary>Topics that differed, at most 100, and how their logs were compared.</summary>
    public ImmutableArray<TopicComparison> Topics { get; init; } = [];
}

/// <summary>How the logs of one topic were compared in a round.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Method">The method that found which logs differ.</param>
/// <param name="Logs">Logs of the topic here.</param>
/// <param name="Shown">Log digests that this node has sent.</param>
/// <param name="Received">Log digests that the peer has sent.</param>
/// <param name="BytesMax">Bytes for all this, both ways; at most.</param>
/// <param name="GaveUp">Why the method ended early, so that all logs were shown; else null.</param>
public sealed record TopicComparison(
    string Topic,
    string Method,
    int Logs,
    int Shown,
    int Received,
    long BytesMax,
    string? GaveUp)
{
    /// <summary>
    /// Log digests that one of the two sides lacked: one that both hold differently counts twice.
    /// </summary>
    public long Differences { get; init; }

    /// <summary>
    /// How many the method expected when it gave up; null if it did not, or if only a part of the
    /// logs was compared.
    /// </summary>
    public long? Estimate { get; init; }

    /// <summary>
    /// Why the method gave up, for programs: many-differences, limit-exceeded, no-progress or
    /// malformed.
    /// </summary>
    public string? Reason { get; init; }
}
