namespace Gossip.Mqtt.Topics;

/// <summary>Rights whose placeholders have been replaced for one client.</summary>
internal sealed class ClientRights
{
    private const string NamePlaceholder = "{name}";
    private const string IdPlaceholder = "{client-id}";

    private readonly string[] _allowed;
    private readonly string[] _denied;
    private readonly Func<AclRights>? _acl;

    /// <exception cref="ArgumentException">A filter is invalid.</exception>
    public ClientRights(MqttRights rights, ClientKey client, Func<AclRights>? acl = null)
    {
        _acl = acl;
        if (rights.Allow.Concat(rights.Deny).FirstOrDefault(f => !TopicFilter.IsValid(f))
            is { } invalid)
        {
            throw new ArgumentException($"The filter '{invalid}' in the rights is invalid.");
        }

        // A client chooses its own id, so an unusable one must never widen its rights.
        _allowed = [.. rights.Allow.Where(f => CanFill(f, client)).Select(f => Fill(f, client))];
        _denied =
        [
            .. rights.Deny.Select(filter => string.Join('/', filter.Split('/')
                .Select(level => CanFill(level, client) ? Fill(level, client) : "+"))),
        ];
    }

    /// <summary>
    /// Whether an ACL file applies. Its clients expect, as at Mosquitto, that a forbidden will is
    /// dropped and that nothing else is refused.
    /// </summary>
    public bool HasAcl => _acl is not null;

    public bool Allows(string name) => AnyContains(_allowed, name) && !AnyContains(_denied, name)
        && _acl?.Invoke().Allows(name) != false;

    /// <summary>Whether the ACL file, if there is one, allows any name of a filter.</summary>
    public bool AclAllowsSomeOf(string filter) => _acl?.Invoke().AllowsSomeOf(filter) != false;

    public bool AllowsSomeOf(string filter) =>
        _allowed.Any(allowed => TopicFilter.Overlaps(allowed, filter))
        && !AnyContains(_denied, filter);

    public bool AllowsAllOf(string filter) => AnyContains(_allowed, filter)
        && !_denied.Any(denied => TopicFilter.Overlaps(denied, filter));

    private static bool AnyContains(string[] filters, string other)
    {
        foreach (var filter in filters)
        {
            if (filter == "#" || TopicFilter.Contains(filter, other))
            {
                return true;
            }
        }

        return false;
    }

    private static bool CanFill(string text, ClientKey client) =>
        (IsLevel(client.Name) || !text.Contains(NamePlaceholder, StringComparison.Ordinal))
        && (IsLevel(client.Id) || !text.Contains(IdPlaceholder, StringComparison.Ordinal));

    private static bool IsLevel(string value) =>
        TopicFilter.IsValidName(value) && !value.Contains('/', StringComparison.Ordinal);

    /// <summary>A value that looks like a placeholder is not replaced again.</summary>
    private static string Fill(string text, ClientKey client) => string.Join(
        client.Name,
        text.Split(NamePlaceholder)
            .Select(part => part.Replace(IdPlaceholder, client.Id, StringComparison.Ordinal)));
}
