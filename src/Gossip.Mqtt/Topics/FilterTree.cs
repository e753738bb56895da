namespace Gossip.Mqtt.Topics;

/// <summary>Finds the subscribers of a name without looking at the others.</summary>
internal sealed class FilterTree<T>
{
    /// <summary>
    /// Deeper filters are kept in a list at this depth. Otherwise one filter of 1,024 bytes could
    /// cost a thousand nodes.
    /// </summary>
    private const int DepthMax = 16;

    private readonly Node _root = new();

    public int Count { get; private set; }

    public void Add(string filter, T subscriber)
    {
        var node = _root;
        foreach (var level in PathOf(filter))
        {
            node.Children ??= new(StringComparer.Ordinal);
            node = node.Child(level) ?? (node.Children[level] = new());
        }

        node.Entries ??= [];
        Count += node.Entries.Add((filter, subscriber)) ? 1 : 0;
    }

    public void Remove(string filter, T subscriber) =>
        Remove(_root, PathOf(filter), (filter, subscriber));

    /// <summary>Fills a list with the subscribers, once for each filter that matches.</summary>
    public void Match(string name, List<T> found)
    {
        found.Clear();
        Match(_root, 0, name, 0, found);
    }

    private static string[] PathOf(string filter) => [.. filter.Split('/').Take(DepthMax)];

    private static void Match(Node? node, int depth, string name, int start, List<T> found)
    {
        if (node is null)
        {
            return;
        }

        if (depth == DepthMax)
        {
            node.AddMatchingTo(found, name);
            return;
        }

        var allowsWildcards = depth > 0 || name[0] != '$';
        if (allowsWildcards)
        {
            node.Child("#")?.AddAllTo(found);
        }

        if (start > name.Length)
        {
            node.AddAllTo(found);
            return;
        }

        var end = name.IndexOf('/', start) is >= 0 and var slash ? slash : name.Length;
        Match(node.Child(name.AsSpan(start..end)), depth + 1, name, end + 1, found);
        Match(allowsWildcards ? node.Child("+") : null, depth + 1, name, end + 1, found);
    }

    private void Remove(Node node, ReadOnlySpan<string> path, (string, T) entry)
    {
        if (path.IsEmpty)
        {
            Count -= node.Entries?.Remove(entry) == true ? 1 : 0;
        }
        else if (node.Child(path[0]) is { } child)
        {
            Remove(child, path[1..], entry);
            if (child is not ({ Children.Count: > 0 } or { Entries.Count: > 0 }))
            {
                node.Children!.Remove(path[0]);
            }
        }
    }

    private sealed class Node
    {
        private static readonly HashSet<(string Filter, T Subscriber)> None = [];

        public Dictionary<string, Node>? Children { get; set; }

        public HashSet<(string Filter, T Subscriber)>? Entries { get; set; }

        public Node? Child(ReadOnlySpan<char> level) => Children is not null
            && Children.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(level, out var child)
                ? child
                : null;

        public void AddAllTo(List<T> found)
        {
            foreach (var entry in Entries ?? None)
            {
                found.Add(entry.Subscriber);
            }
        }

        public void AddMatchingTo(List<T> found, string name) => found.AddRange(
            from entry in Entries ?? None
            where TopicFilter.Matches(entry.Filter, name)
            select entry.Subscriber);
    }
}
