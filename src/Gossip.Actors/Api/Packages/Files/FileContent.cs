using System.Text;
using System.Text.Unicode;

namespace Gossip.Actors.Api.Packages.Files;

/// <summary>The bytes of a file, and its path for error messages.</summary>
internal sealed record FileContent(string Path, byte[] Bytes)
{
    public string ReadText() => SavedText.DecodeLossy(Bytes);

    /// <summary>A file in UTF-8 is not copied, and so keeps its byte order mark.</summary>
    public ReadOnlyMemory<byte> ReadUtf8() =>
        Utf8.IsValid(Bytes) ? Bytes : Encoding.UTF8.GetBytes(ReadText());
}
