using System.Runtime.InteropServices;
using HeaderList = System.Collections.Immutable.ImmutableArray<
    System.Collections.Generic.KeyValuePair<string, string>>;

namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>Copies a value out of the message that it came in.</summary>
internal delegate ReadOnlyMemory<byte> ValueCopier(ReadOnlySpan<byte> value);

/// <summary>
/// Copies writes out of their entries, so that those can be freed. A copy shares the headers that
/// the previous one also had, which are most of them.
/// </summary>
internal sealed class WriteCopier(ValueCopier? copyValue = null)
{
    private HeaderList _recent = [];

    public KeyedWrite Copy(KeyedWrite write)
    {
        var data = write.Content.Data.Span;
        var content = new Payload(copyValue?.Invoke(data) ?? data.ToArray(), ShareHeaders(write));
        return new(write.Key, write.Version, write.Dot, write.Index, content);
    }

    private HeaderList ShareHeaders(KeyedWrite write)
    {
        var headers = write.Content.Headers;
        var isSame = headers.Length == _recent.Length;
        for (var i = 0; isSame && i < headers.Length; i++)
        {
            isSame = headers[i].Key == _recent[i].Key && headers[i].Value == _recent[i].Value;
        }

        if (isSame)
        {
            return _recent;
        }

        var shared = new KeyValuePair<string, string>[headers.Length];
        for (var i = 0; i < shared.Length; i++)
        {
            var (name, value) = headers[i];
            var likely = i < _recent.Length ? _recent[i] : default;
            shared[i] = new(Share(name, likely.Key), Share(Share(value, likely.Value), write.Key));
        }

        return _recent = ImmutableCollectionsMarshal.AsImmutableArray(shared);
    }

    private static string Share(string text, string? known) => text == known ? known : text;
}
