using System.Collections.Concurrent;
using Gossip.Actors.Api.Packages.Files;

namespace Gossip.Mqtt.Access;

/// <summary>The users of a password file of Mosquitto, whose lines are USER:HASH. Thread-safe.
/// </summary>
internal sealed class PasswordFile
{
    private readonly AccessText _text;
    private readonly OffsetIndex _users;

    /// <summary>The hashes of the users who have tried to connect.</summary>
    private readonly ConcurrentDictionary<string, PasswordHash> _used = new(StringComparer.Ordinal);

    private PasswordFile(FileContent file)
    {
        _text = new(file);
        (_users, Warnings) = _text.Index(Check);
        Decoy = _text.ReadLinesFrom(0).Select(line => PasswordHash.Parse(Split(line).Hash))
            .FirstOrDefault();
    }

    public IReadOnlyList<string> Warnings { get; }

    /// <summary>A hash that takes as long to check as that of a real user.</summary>
    public PasswordHash? Decoy { get; }

    /// <summary>Keeps the unchanged hashes of the previous version, with what they remember.
    /// </summary>
    /// <exception cref="AccessFileException">A line is invalid.</exception>
    public static PasswordFile Parse(FileContent file, PasswordFile? previous = null)
    {
        var result = new PasswordFile(file);
        foreach (var (user, hash) in previous?._used ?? [])
        {
            if (result.ReadHashOf(user) == hash.Text)
            {
                result._used[user] = hash;
            }
        }

        return result;
    }

    public int CountUsers() => _text.ReadLinesFrom(0).DistinctBy(line => Split(line).User).Count();

    public PasswordHash? Find(string? user) => user is null ? null
        : _used.TryGetValue(user, out var hash) ? hash
        : ReadHashOf(user) is { } text ? _used.GetOrAdd(user, PasswordHash.Parse(text))
        : null;

    private static (string User, string Hash) Split(string line) =>
        line.Split(':', 3) is [{ Length: > 0 } user, var hash, ..]
            ? (user.Trim(AccessText.Blanks), hash.Trim(AccessText.Blanks))
            : throw new FormatException("The line must be USER:HASH.");

    private static (string? User, string? Warning) Check(string line)
    {
        var (user, hash) = Split(line);
        _ = PasswordHash.Parse(hash);
        return (user, LikelyMistakes.FindInUser(user));
    }

    /// <summary>The last line of a repeated user counts.</summary>
    private string? ReadHashOf(string user) => _users.Find(OffsetIndex.HashOf(user))
        .Select(offset => Split(_text.ReadLinesFrom(offset).First()))
        .LastOrDefault(line => line.User == user).Hash;
}
