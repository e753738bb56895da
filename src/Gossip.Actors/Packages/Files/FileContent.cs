using System.Text;

namespace Gossip.Actors.Packages;

/// <summary>The bytes of a file, and its path for error messages.</summary>
internal sealed record FileContent(string Path, byte[] Bytes)
{
    /// <summary>Unlike the default of Trim, it leaves Unicode's spaces in names alone.</summary>
    public static readonly char[] Blanks = [' ', '\t', '\r', '\v', '\f'];

    /// <summary>Decodes UTF-8, or the encoding that a byte order mark announces.</summary>
    public string ReadText()
    {
        using var reader = new StreamReader(new MemoryStream(Bytes), Encoding.UTF8);
        return reader.ReadToEnd();
    }

    /// <summary>Returns the trimmed lines that are neither empty nor comments.</summary>
    public IEnumerable<(int Number, string Text)> ReadLines() => ReadText().Split('\n')
        .Select((line, index) => (Number: index + 1, Text: line.Trim(Blanks)))
        .Where(line => line.Text is not ("" or ['#', ..]));
}
