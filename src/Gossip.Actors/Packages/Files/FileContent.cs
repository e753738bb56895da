using System.Text;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Packages;

/// <summary>The bytes of a file, and its path for error messages.</summary>
internal sealed record FileContent(string Path, byte[] Bytes)
{
    public string ReadText() => SavedText.Decode(Bytes, isStrict: false);

    /// <summary>Returns the text without its byte order mark. A file in UTF-8 is not copied.
    /// </summary>
    public ReadOnlyMemory<byte> ReadUtf8() => SavedText.Detect(Bytes) is (UTF8Encoding, var mark)
        ? Bytes.AsMemory(mark)
        : Encoding.UTF8.GetBytes(ReadText());
}
