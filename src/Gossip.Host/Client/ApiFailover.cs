using Gossip.AspNetCore.Api;

namespace Gossip.Host.Client;

/// <summary>
/// The addresses that a command may use, and the one that it uses now. All connections of a command
/// share it, so that they stay with one node for as long as that answers.
/// </summary>
/// <param name="addresses">In the order of preference.</param>
/// <param name="note">Tells the user about a change of node.</param>
internal sealed class ApiFailover(IReadOnlyList<Uri> addresses, Action<string>? note = null)
{
    private readonly Lock _gate = new();
    private int _current;
    private int _answered;

    /// <summary>The URLs with their path prefixes, and without a trailing slash.</summary>
    public IReadOnlyList<string> Roots { get; } = [.. addresses.Select(RootOf).Distinct()];

    /// <summary>Each URL once, beginning with the one in use.</summary>
    public IReadOnlyList<string> InTurn => Volatile.Read(ref _current) is var first and > 0
        ? [.. Roots.Skip(first), .. Roots.Take(first)]
        : Roots;

    /// <summary>Moves on to the next address, unless another connection has done so.</summary>
    public void Leave(string root)
    {
        lock (_gate)
        {
            _current = Roots[_current] == root ? (_current + 1) % Roots.Count : _current;
        }
    }

    /// <summary>Stays with an address that has answered.</summary>
    public void Keep(string root)
    {
        lock (_gate)
        {
            if (Roots[_answered] != root)
            {
                note?.Invoke($"{Roots[_answered]} is not available; using {root}");
            }

            _current = _answered = Roots.Index().First(each => each.Item == root).Index;
        }
    }

    /// <summary>People also copy the address of the dashboard from their browser.</summary>
    private static string RootOf(Uri address) => address.GetLeftPart(UriPartial.Authority)
        + (address.AbsolutePath.EndsWith(DashboardPage.Path, StringComparison.Ordinal)
            ? address.AbsolutePath[..^DashboardPage.Path.Length]
            : address.AbsolutePath.TrimEnd('/'));
}
