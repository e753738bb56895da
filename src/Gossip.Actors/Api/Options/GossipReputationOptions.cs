namespace Gossip.Actors;

/// <summary>
/// Points for misbehaviour of peers, and the scores at which they are quarantined or banned. By
/// default one forged entry bans, and so does a third broken frame within minutes; a peer that
/// never delivers what it offered is quarantined after about two minutes; all is forgiven within
/// the hour.
/// </summary>
public sealed record GossipReputationOptions
{
    /// <summary>Time in which every score halves; longer than a busy moment.</summary>
    public TimeSpan HalfLife { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Duration of a ban: costs an attacker more than a new key, and is short enough for a mistake.
    /// </summary>
    public TimeSpan BanTime { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// Score at which a peer is quarantined, until it has halved. A busy peer gets about five
    /// points, one with a broken disk reaches this.
    /// </summary>
    public int QuarantineScore { get; init; } = 20;

    /// <summary>Proven points at which a peer is banned; the scale of all others.</summary>
    public int BanScore { get; init; } = 100;

    /// <summary>
    /// Points for an entry that its author sent with a wrong signature: never an accident, so one
    /// bans.
    /// </summary>
    public int SignatureWrong { get; init; } = 100;

    /// <summary>
    /// Points for a frame or a message that no correct node sends. One may come from a faulty
    /// program, which is quarantined; the third within minutes bans.
    /// </summary>
    public int ProtocolAbuse { get; init; } = 40;

    /// <summary>
    /// Points for a pull that brings nothing of what was offered. Honest peers cause some too, so
    /// each successful pull takes off as many.
    /// </summary>
    public int PromiseBroken { get; init; } = 1;

    /// <summary>Points for exceeding the rate limits; four times quarantine a peer.</summary>
    public int Flood { get; init; } = 5;

    /// <summary>Identities with a score; the best-behaved are forgotten first.</summary>
    public int IdentitiesMax { get; init; } = 1024;

    /// <summary>Latest reasons kept for one identity, to be shown.</summary>
    public int ReasonsMax { get; init; } = 8;

    internal int WeightOf(Misconduct kind) => kind switch
    {
        Misconduct.SignatureWrong => SignatureWrong,
        Misconduct.ProtocolAbuse => ProtocolAbuse,
        Misconduct.PromiseBroken => PromiseBroken,
        _ => Flood,
    };
}
