using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>
/// Keeps the <see cref="Bookmark"/> of each topic actor in a slot of one file. The file is never
/// flushed: what the operating system has accepted survives the end of the process, and that is
/// all that bookmarks need. If the file is lost or old, only their hints are lost. Thread-safe.
/// </summary>
/// <param name="directory">The data directory; null keeps the bookmarks in memory.</param>
/// <param name="store">Bookmarks in memory last as long as this object and its entries.</param>
/// <param name="logger">Gets a warning if the file cannot be used.</param>
internal sealed class BookmarkFile(string? directory, IEntryStore store, ILogger logger)
    : IDisposable
{
    public const string FileName = "actor-bookmarks";

    private static readonly int SlotBytes = Unsafe.SizeOf<Bookmark.Slot>();

    private static readonly ConditionalWeakTable<IEntryStore, Dictionary<long, Bookmark>> InMemory =
        [];

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Bookmark> _open =
        directory is null
            ? InMemory.GetOrCreateValue((store as RoutedStore)?.Durable ?? store)
            : [];

    private List<Bookmark.Slot>? _slots;
    private SafeFileHandle? _file;
    private bool _hasWarned;

    /// <summary>Returns the bookmark of an actor; the same one for each call.</summary>
    public Bookmark Open(string persistenceId)
    {
        var key = Bookmark.Fingerprint(persistenceId);
        lock (_gate)
        {
            if (!_open.TryGetValue(key, out var bookmark))
            {
                _slots ??= Load();
                var index = _slots.FindIndex(slot => slot.Key == key);
                if (index < 0)
                {
                    index = _slots.Count;
                    _slots.Add(new() { Key = key });
                }

                _open[key] = bookmark = new(_slots[index], slot => Write(index, slot));
            }

            return bookmark;
        }
    }

    /// <summary>A clean shutdown does not count against an actor that is still busy.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var bookmark in _open.Values)
            {
                bookmark.Close();
            }

            _file?.Dispose();
        }
    }

    private List<Bookmark.Slot> Load()
    {
        if (directory is null)
        {
            return [];
        }

        try
        {
            _file = File.OpenHandle(
                Path.Combine(directory, FileName), FileMode.OpenOrCreate, FileAccess.ReadWrite,
                FileShare.ReadWrite | FileShare.Delete);
            var slots = new Bookmark.Slot[RandomAccess.GetLength(_file) / SlotBytes];
            var read = RandomAccess.Read(_file, MemoryMarshal.AsBytes(slots.AsSpan()), 0);
            return [.. slots.Take(read / SlotBytes)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Warn(e);
            return [];
        }
    }

    private void Write(int index, Bookmark.Slot slot)
    {
        try
        {
            if (_file is not null)
            {
                var bytes = MemoryMarshal.AsBytes(new ReadOnlySpan<Bookmark.Slot>(in slot));
                RandomAccess.Write(_file, bytes, (long)index * SlotBytes);
            }
        }
        catch (IOException e)
        {
            Warn(e);
        }
    }

    private void Warn(Exception reason)
    {
        if (!Interlocked.Exchange(ref _hasWarned, true))
        {
            logger.BookmarksNotKept(FileName, reason.Message);
        }
    }
}
