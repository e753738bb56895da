using Gossip.Actors.Storage;
using Gossip.Host.Output;

namespace Gossip.Host.Server;

/// <summary>
/// Reads files again when they are needed, at most once a second, and reports changes. It compares
/// their content, because times and lengths can stay the same: the files of a Kubernetes Secret
/// are symbolic links that never change. Thread-safe.
/// </summary>
/// <typeparam name="T">The content, which must compare by value.</typeparam>
/// <param name="paths">The files. If one is a pipe, which can be read only once, none is polled.
/// </param>
/// <param name="initial">The content that is in use.</param>
/// <param name="read">Reads the content, or throws a <see cref="CommandException"/>.</param>
/// <param name="apply">Uses a new content, or throws a <see cref="CommandException"/>.</param>
/// <param name="fail">Takes the reason why the files are unusable, once for each reason.</param>
/// <param name="time">The clock.</param>
internal sealed class FilePoller<T>(
    string[] paths, T initial, Func<T> read, Action<T> apply, Action<string> fail,
    TimeProvider time)
    where T : class, IEquatable<T>
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly bool _hasPipe = paths.Any(FileIdentity.IsPipe);
    private long _readAt = time.GetTimestamp();

    /// <summary>Null after a failure, so that every later poll tries again.</summary>
    private T? _applied = initial;

    private string? _failure;

    /// <summary>Applies every change that was made more than a second ago.</summary>
    public void Poll()
    {
        lock (_gate)
        {
            if (!_hasPipe && time.GetElapsedTime(_readAt) >= Interval)
            {
                _readAt = time.GetTimestamp();
                Reload();
            }
        }
    }

    private void Reload()
    {
        try
        {
            var content = read();
            if (!content.Equals(_applied))
            {
                apply(content);
                (_applied, _failure) = (content, null);
            }
        }
        catch (CommandException e)
        {
            if (e.Message != _failure)
            {
                fail(e.Message);
            }

            (_applied, _failure) = (null, e.Message);
        }
    }
}
