using Gossip.Actors.Trust;

namespace Gossip.Actors.Features.Trust.Rules;

/// <summary>One attestation of an author, in one of its logs.</summary>
internal sealed record Statement(
    ulong Incarnation, long Seq, TrustWeight Weight, string Note, long Time, EntryId Id);

/// <summary>
/// Attestations of one author, and the latest of each subject. Within a log the higher slot wins.
/// Between incarnations the entry that had seen the other wins; otherwise the later by time, then
/// by id. So the result does not depend on the order of arrival.
/// </summary>
internal sealed class AuthorAttestations
{
    /// <summary>
    /// Limit for subjects, counted once per log, and for what the logs saw of each other. An author
    /// that exceeds it is no person and is ignored: then no order of arrival matters either.
    /// </summary>
    public const int Max = 32_768;

    /// <summary>
    /// Limit for logs that attest to one subject: each is a lost or copied store. Above it, the
    /// author's attestations of this subject are ignored.
    /// </summary>
    public const int LogsMax = 64;

    private readonly Dictionary<Did, List<Statement>> _about = [];
    private readonly Dictionary<(ulong Of, ulong About), SeenVersions> _seen = [];
    private int _steps;
    private int _statements;

    /// <summary>Number of items in memory; the author itself is one.</summary>
    public int Count => 1 + _steps + _statements;

    public bool IsOver { get; private set; }

    /// <summary>The subjects that the author trusts, with the latest attestation of each.</summary>
    public IEnumerable<(Did Subject, Statement Last)> Trusted =>
        from about in _about
        let last = Last(about.Value)
        where last is { Weight.IsWithdrawn: false }
        select (about.Key, last);

    /// <summary>Finds the latest attestation of a subject, also a withdrawal.</summary>
    public Statement? LastAbout(Did subject) =>
        _about.TryGetValue(subject, out var all) ? Last(all) : null;

    /// <summary>Records how far an entry had seen another log of this author.</summary>
    public void See(ulong incarnation, long seq, ulong other, long seen)
    {
        if (IsOver)
        {
            return;
        }

        if (!_seen.TryGetValue((incarnation, other), out var versions))
        {
            _seen.Add((incarnation, other), versions = new());
        }

        _steps -= versions.Count;
        versions.Add(seq, seen);
        _steps += versions.Count;
        Bound();
    }

    public void Say(Did subject, Statement said)
    {
        if (IsOver)
        {
            return;
        }

        if (!_about.TryGetValue(subject, out var all))
        {
            _about.Add(subject, all = []);
        }

        var at = all.FindIndex(s => s.Incarnation == said.Incarnation);
        if (at < 0)
        {
            all.Add(said);
            _statements++;
            Bound();
        }
        else if (all[at].Seq < said.Seq)
        {
            all[at] = said;
        }
    }

    private Statement? Last(List<Statement> all)
    {
        if (all.Count <= 1)
        {
            return all.FirstOrDefault();
        }

        if (all.Count > LogsMax)
        {
            return null;
        }

        // Only forged clocks let logs see each other in a circle: then time alone decides.
        var last = all.Where(s => !all.Any(other => HadSeen(other, s))).ToArray();
        return (last.Length > 0 ? last : [.. all]).MaxBy(s => (s.Time, s.Id));
    }

    private bool HadSeen(Statement later, Statement earlier) =>
        later != earlier
        && _seen.TryGetValue((later.Incarnation, earlier.Incarnation), out var versions)
        && versions.At(later.Seq) >= earlier.Seq;

    private void Bound()
    {
        if (Count > Max)
        {
            _about.Clear();
            _seen.Clear();
            (IsOver, _steps, _statements) = (true, 0, 0);
        }
    }
}
