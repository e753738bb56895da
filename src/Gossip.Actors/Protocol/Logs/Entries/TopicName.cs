using System.Buffers;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Name of a topic: 1 to 128 bytes of letters, digits and <c>. _ - /</c>. A topic with a policy is
/// called <c>label@owner</c>, with the owner's DID: two owners may use one label. A name
/// that begins with <see cref="MemoryPrefix"/> is that of a memory topic.
/// </summary>
public readonly record struct TopicName
{
    public const int BytesMax = 128;

    /// <summary>Leaves room for the owner's DID.</summary>
    public const int LabelBytesMax = 64;

    /// <summary>
    /// Marks a topic whose messages are never written to disk. It counts toward the length of a
    /// label, but not toward that of a public name.
    /// </summary>
    public const string MemoryPrefix = "memory:";

    /// <summary>
    /// Marks a public memory topic that every node shares only with its cluster members, whatever
    /// its settings say. A library can thus keep its traffic private without a setting.
    /// </summary>
    public const string ClusterPrefix = MemoryPrefix + "_cluster/";

    /// <summary>
    /// The node knows the backplanes' topics by name, because it starts the topics in its store
    /// before any package runs.
    /// </summary>
    internal const string OfCacheBackplane = ClusterPrefix + "fusioncache";

    private const string SignalRPrefix = ClusterPrefix + "signalr/";
    private const char At = '@';

    private static readonly SearchValues<char> Allowed = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-/");

    public TopicName(string value)
    {
        if (Refusal(value) is { } reason)
        {
            throw new FormatException(reason);
        }

        Value = value;
    }

    public string Value { get; private init; }

    /// <summary>The name of <see cref="TopicRef.AllOfMembers"/>, which no topic can have.</summary>
    internal static TopicName Wildcard => new() { Value = "*" };

    /// <summary>Whether anyone may read and write the topic: it has no owner.</summary>
    public bool IsPublic => !Value.Contains(At, StringComparison.Ordinal);

    /// <summary>Whether nodes keep the topic's messages only in memory, for a short time.</summary>
    public bool IsInMemory => Value.AsSpan().StartsWith(MemoryPrefix);

    /// <inheritdoc cref="ClusterPrefix"/>
    internal bool IsClusterOnly => this == SystemTopic.RevokedTokens
        || (IsPublic && Value.AsSpan().StartsWith(ClusterPrefix));

    /// <summary>Whether it serves the backplane for SignalR or that for caches.</summary>
    internal bool IsOfBackplane =>
        Value == OfCacheBackplane || (IsPublic && Value.AsSpan().StartsWith(SignalRPrefix));

    /// <summary>Whether it serves a backplane, revocations or requests, which no consumer reads.
    /// </summary>
    internal bool IsSignaling =>
        IsClusterOnly || CompanionTopics.SourceOfRequests(this) is not null;

    /// <summary>Whether it serves the cluster or another topic, and so was not named by a user.
    /// </summary>
    internal bool IsInternal => IsClusterOnly || CompanionTopics.SourceOf(this) is not null;

    /// <summary>The part before the @; the whole name of a public topic.</summary>
    public string Label => IsPublic ? Value : Value[..Value.IndexOf(At, StringComparison.Ordinal)];

    /// <summary>Null for a public topic.</summary>
    public Did? Owner => !IsPublic && Did.TrySpell(Value[(Label.Length + 1)..], out var did, out _)
        ? did
        : null;

    /// <exception cref="FormatException">The label cannot name a topic.</exception>
    public static TopicName Of(string label, Did owner) => new($"{label}{At}{owner}");

    /// <summary>Reason why this text cannot name a topic; null when it can.</summary>
    public static string? Refusal(string? value)
    {
        var at = value?.IndexOf(At, StringComparison.Ordinal) ?? -1;
        var start = value.AsSpan().StartsWith(MemoryPrefix) ? MemoryPrefix.Length : 0;
        var max = at < 0 ? BytesMax : LabelBytesMax - start;
        var label = at < 0 ? value?[start..] : value![start..at];
        if (string.IsNullOrEmpty(label) || label.Length > max)
        {
            var after = start > 0 ? $" after '{MemoryPrefix}'" : "";
            return $"A topic name must have 1 to {max} characters{after}, not "
                + $"{label?.Length ?? 0}.";
        }

        // Shown by its number, because the character itself may disturb a terminal.
        var odd = label.AsSpan().IndexOfAnyExcept(Allowed);
        return odd >= 0
            ? "A topic name can contain only ASCII letters, digits, . _ - and /, not "
                + $"U+{(int)label[odd]:X4}."
            : at < 0 || Did.TrySpell(value![(at + 1)..], out _, out var reason)
                ? null
                : $"The @ in a topic name must be followed by the owner's DID. {reason}";
    }

    public override string ToString() => Value;

    /// <summary>Returns the part of a name or label after <see cref="MemoryPrefix"/>, if any.
    /// </summary>
    internal static string WithoutMemoryPrefix(string text) =>
        text.AsSpan().StartsWith(MemoryPrefix) ? text[MemoryPrefix.Length..] : text;
}

/// <summary>
/// Id and name of a topic. Its text, which an owner gives to those it invites, is a public topic's
/// name, or <c>label@owner/id</c>. The id alone gives no access.
/// </summary>
[TypeConverter(typeof(SettingConverter.OfTopic))]
public readonly record struct TopicRef(TopicId Id, TopicName Name)
{
    /// <exception cref="FormatException">Neither a public name nor label@owner/id.</exception>
    public TopicRef(string text)
        : this(default, default) => this = Parse(text);

    /// <summary>
    /// In <see cref="GossipOptions.Topics"/>, stands for every durable public topic that a cluster
    /// member has. Settings write it as <c>*</c>. It is not valid anywhere else.
    /// </summary>
    public static TopicRef AllOfMembers => new(default, TopicName.Wildcard);

    /// <summary>Whether it is neither empty nor <see cref="AllOfMembers"/>.</summary>
    internal bool IsSingleTopic => Name != default && Name != TopicName.Wildcard;

    /// <exception cref="FormatException">The topic has an owner: its id is no hash of its name.
    /// </exception>
    public static TopicRef Public(TopicName name) => name.IsPublic
        ? new(TopicId.OfPublic(name), name)
        : throw new FormatException(
            $"'{name}' is an owned topic. Use the form label@owner/id, which `gossip topics show` "
            + "prints on a node that has the topic.");

    /// <summary>The id of a public topic follows from its name.</summary>
    public static implicit operator TopicRef(TopicName name) => Public(name);

    public static TopicRef Parse(string text) => TryParse(text, out var topic, out var reason)
        ? topic
        : throw new FormatException(reason);

    public static bool TryParse(
        string text, out TopicRef topic, [NotNullWhen(false)] out string? reason)
    {
        topic = default;
        text = PastedText.TrimTopic(text);
        var at = text.IndexOf('@', StringComparison.Ordinal);
        var slash = at < 0 ? text.Length : text.IndexOf('/', at);
        var name = slash < 0 ? text : text[..slash];
        reason = TopicName.Refusal(name);
        if (reason is not null)
        {
            return false;
        }

        if (at < 0)
        {
            topic = Public(new(name));
        }
        else if (slash > 0 && EntryId.TryParse(text[(slash + 1)..], out var id))
        {
            topic = new(new(id.Hash), new(name));
        }
        else
        {
            reason =
                "An owned topic must be written as label@owner/id, where the id has 64 hex digits.";
        }

        return reason is null;
    }

    public override string ToString() => Name.IsPublic ? Name.Value : $"{Name}/{Id}";

    /// <summary>Whether the text of a setting means <see cref="AllOfMembers"/>.</summary>
    internal static bool IsPattern(string text) => text.Trim() == TopicName.Wildcard.Value;
}
