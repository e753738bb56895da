using System.Collections.Immutable;

namespace Gossip.Actors.Trust;

/// <summary>Path of two edges: the viewpoint trusts an identity that trusts the subject.</summary>
public sealed record TrustPath(TrustEdge First, TrustEdge Second)
{
    public Did Through => First.To;

    /// <summary>Product of both weights, in trillionths.</summary>
    internal long Product => (long)First.Weight.Millionths * Second.Weight.Millionths;
}

/// <summary>
/// Trust in a subject from a viewpoint, with its derivation: 0.7 × the viewpoint's own weight, and
/// 0.3 × the mean, over all paths, of both weights multiplied. Without a direct edge the first part
/// is 0, without paths the second. <paramref name="Arithmetic"/> is the calculation in figures, for
/// people.
/// </summary>
public sealed record TrustScore(
    Did Viewpoint,
    Did Subject,
    Score Score,
    TrustEdge? Direct,
    ImmutableArray<TrustPath> Paths,
    string Arithmetic)
{
    /// <summary>Number of terms written out: a mean over hundreds is not readable.</summary>
    private const int TermsMax = 8;

    internal static TrustScore Of(
        Did viewpoint, Did subject, TrustEdge? direct, ImmutableArray<TrustPath> paths)
    {
        var score = Compute(
            direct?.Weight ?? default, paths.Sum(path => path.Product), paths.Length);
        return new(viewpoint, subject, score, direct, paths, Explain(direct, paths, score));
    }

    /// <summary>Returns a viewpoint's full trust in itself, whatever the attestations.</summary>
    internal static TrustScore OfSelf(Did self) =>
        new(self, self, Score.One, null, [], "1 (a viewpoint trusts itself)");

    /// <summary>
    /// Computes a score from the sum of all paths' products, in trillionths. Weights are
    /// millionths, counted in tenths: everything is a whole number until the last division.
    /// </summary>
    internal static Score Compute(TrustWeight direct, long products, int paths) =>
        Score.OfTrillionths(paths == 0
            ? 700_000L * direct.Millionths
            : ((7_000_000L * direct.Millionths * paths) + (3 * products)) / (10L * paths));

    private static string Explain(
        TrustEdge? direct, ImmutableArray<TrustPath> paths, Score score)
    {
        var terms = string.Join(
            " + ",
            paths.Take(TermsMax).Select(p => $"{p.First.Weight} × {p.Second.Weight}"));
        var more = paths.Length > TermsMax ? $" + … {paths.Length - TermsMax} more" : "";
        var mean = paths.Length == 0 ? "0" : $"({terms}{more}) / {paths.Length}";
        return $"0.7 × {direct?.Weight.ToString() ?? "0"} + 0.3 × {mean} = {score}";
    }
}
