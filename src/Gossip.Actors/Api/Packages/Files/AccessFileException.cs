namespace Gossip.Actors.Api.Packages.Files;

/// <summary>Says why a file is unusable. The message never quotes the file's content.</summary>
internal sealed class AccessFileException(string message, Exception? cause = null)
    : Exception(message, cause)
{
    public static AccessFileException At(string path, int line, string mistake) =>
        new($"{path}, line {line}: {mistake}");
}
