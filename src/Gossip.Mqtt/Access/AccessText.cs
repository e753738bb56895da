using System.Text;
using Gossip.Actors.Api.Packages.Files;

namespace Gossip.Mqtt.Access;

/// <summary>The text of a password file or an ACL file, whose lines are decoded on demand.
/// </summary>
internal sealed class AccessText
{
    /// <summary>Unlike the default of Trim, it leaves Unicode's spaces in names alone.</summary>
    public static readonly char[] Blanks = [' ', '\t', '\r', '\v', '\f'];

    private readonly string _path;
    private readonly ReadOnlyMemory<byte> _bytes;
    private readonly byte _lineEnd;

    public AccessText(FileContent file)
    {
        _path = file.Path;
        _bytes = file.ReadUtf8();
        _lineEnd = (byte)(_bytes.Span.Contains((byte)'\n') ? '\n' : '\r');
    }

    /// <summary>Returns the user that a line introduces, and a warning. Both can be null.</summary>
    /// <exception cref="FormatException">The line is invalid.</exception>
    public delegate (string? User, string? Warning) LineCheck(string line);

    /// <summary>Checks all lines, and returns the offsets of those that name a user.</summary>
    /// <exception cref="AccessFileException">A line is invalid.</exception>
    public (OffsetIndex Users, string[] Warnings) Index(LineCheck check)
    {
        var warnings = new FileWarnings(_path);
        var users = new OffsetIndex(FindUsers(check, warnings));
        return (users, warnings.ToArray());
    }

    /// <summary>Returns the trimmed lines that are neither empty nor comments.</summary>
    public IEnumerable<string> ReadLinesFrom(int offset) =>
        Split(offset).Select(line => line.Text).Where(HasContent);

    public static string? FindWrongEncoding(string line) => line switch
    {
        _ when line.Contains('\0', StringComparison.Ordinal) =>
            "The line has a NUL character, like UTF-16 without a byte order mark. Save the file as "
            + "UTF-8.",
        _ when line.Contains('\r', StringComparison.Ordinal) =>
            "A carriage return in this line hides what follows it. Save the file with one kind of "
            + "line end.",
        _ when HasContent(line) && line.Contains('\uFFFD', StringComparison.Ordinal) =>
            "The line is not UTF-8, so it matches nothing. Save the file as UTF-8.",
        _ => null,
    };

    private static bool HasContent(string line) => line is not ("" or ['#', ..]);

    private IEnumerable<(int Hash, int Offset)> FindUsers(LineCheck check, FileWarnings warnings)
    {
        foreach (var (index, (offset, line)) in Split(0).Index())
        {
            var (user, warning) = Check(check, line, index + 1);
            warnings.AddIfAny(index + 1, FindWrongEncoding(line) ?? warning);
            if (user is not null)
            {
                yield return (OffsetIndex.HashOf(user), offset);
            }
        }
    }

    private (string? User, string? Warning) Check(LineCheck check, string line, int number)
    {
        try
        {
            return LikelyMistakes.HidesRestriction(line) ? throw new FormatException()
                : HasContent(line) ? check(line)
                : default;
        }
        catch (FormatException e)
        {
            throw AccessFileException.At(_path, number, FindWrongEncoding(line) ?? e.Message);
        }
    }

    /// <summary>Joining files can put a byte order mark at the start of any line.</summary>
    private IEnumerable<(int Offset, string Text)> Split(int offset)
    {
        while (offset < _bytes.Length)
        {
            var rest = _bytes[offset..];
            var length = rest.Span.IndexOf(_lineEnd) is >= 0 and var end ? end : rest.Length;
            var line = Encoding.UTF8.GetString(rest.Span[..length]);
            yield return (offset, line.TrimStart('\uFEFF').Trim(Blanks));
            offset += length + 1;
        }
    }
}
