using Gossip.Actors.Packages;

namespace Gossip.Mqtt.Access;

/// <summary>The users of a password file of Mosquitto, whose lines are USER:HASH.</summary>
internal sealed class PasswordFile
{
    private readonly Dictionary<string, PasswordHash> _users = new(StringComparer.Ordinal);

    public int Count => _users.Count;

    /// <summary>A hash that takes as long to check as that of a real user.</summary>
    public PasswordHash? Decoy => _users.Values.FirstOrDefault();

    /// <summary>Keeps the unchanged hashes of the previous version, with what they remember.
    /// </summary>
    /// <exception cref="AccessFileException">A line is invalid.</exception>
    public static PasswordFile Parse(FileContent file, PasswordFile? previous = null)
    {
        var result = new PasswordFile();
        foreach (var (number, line) in file.ReadLines())
        {
            if (line.Split(':', 3) is not [{ Length: > 0 } first, var second, ..])
            {
                throw AccessFileException.At(file.Path, number, "The line must be USER:HASH.");
            }

            var user = first.Trim(FileContent.Blanks);
            var text = second.Trim(FileContent.Blanks);
            try
            {
                // The last line of a repeated user counts.
                result._users[user] = previous?.Find(user) is { } known && known.Text == text
                    ? known
                    : PasswordHash.Parse(text);
            }
            catch (FormatException e)
            {
                throw AccessFileException.At(file.Path, number, e.Message);
            }
        }

        return result;
    }

    public PasswordHash? Find(string? user) => user is null ? null : _users.GetValueOrDefault(user);
}
