using System.Collections.Frozen;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// Maps the library's error codes to HTTP statuses. 400 and 413: change the request. 404: there is
/// no such thing. 409: impossible in the present state. 503: the same request may succeed soon. 500
/// and 507: an operator has to look at the node.
/// </summary>
internal static class ErrorCodes
{
    /// <summary>HTTP status of every error code of the library; a test compares them.</summary>
    public static readonly FrozenDictionary<string, int> Statuses =
        new (int Status, string Codes)[]
        {
            (StatusCodes.Status400BadRequest,
                "acks-timeout-invalid actor-name attestation-note attestation-of-self "
                + "attestation-weight block-reason command-type entity-class entity-id "
                + "cursor-invalid entry-ambiguous entry-invalid "
                + "message-invalid message-type-unknown message-unreadable "
                + "method-unknown options-invalid payload-header-invalid payloads-none "
                + "message-id-invalid site-invalid subject-invalid ttl-invalid delay-invalid "
                + "latest-key-invalid latest-version-invalid mqtt-client-ambiguous "
                + "policy-terms subscription-name topic-label topic-missing topic-reserved"),
            (StatusCodes.Status403Forbidden, "policy-refused write-refused"),
            (StatusCodes.Status404NotFound,
                "actor-unknown attestation-unknown entity-unknown entry-unknown member-unknown "
                + "mqtt-client-unknown failing-message-unknown worker-unknown "
                + "dead-letter-unknown group-unknown peer-unknown site-unknown topic-unknown"),
            (StatusCodes.Status409Conflict,
                "actor-exists actor-not-parked actor-nothing-to-skip actor-parked "
                + "already-invited command-known command-refused entity-checkpoint "
                + "command-conflict cursor-other-node "
                + "message-id-conflict mqtt-node-unreachable pause-refused "
                + "dead-letter-unavailable group-in-use failing-message-refused give-ups-too-many "
                + "latest-full latest-incomplete latest-topic-conflict "
                + "force-required no-store removal-refused topic-in-memory topic-in-use "
                + "entity-newer entity-topic entity-unreadable group-joined groups-too-many "
                + "erase-incomplete erase-refused key-conflict key-given log-full "
                + "peer-alive peer-self "
                + "position-ahead skip-refused store-named subscription-taken topic-exists "
                + "topic-public topic-ambiguous topics-too-many trust-not-carried trust-off"),
            (StatusCodes.Status410Gone, "entity-deleted"),
            (StatusCodes.Status413PayloadTooLarge, "payload-too-large payloads-too-many"),
            (StatusCodes.Status500InternalServerError,
                "actor-event address-unusable backup-damaged backup-newer directory-in-use "
                + "directory-not-empty directory-unusable file-exists key-exposed key-invalid "
                + "key-locked key-passphrase-wrong key-plain key-uncertified key-unreadable "
                + "key-unwritable member-secret passphrase-exposed "
                + "passphrase-invalid passphrase-unreadable store-copied store-corrupt store-io "
                + "store-missing store-newer store-read-only system-unfit"),
            (StatusCodes.Status502BadGateway, "responder-failed responder-stopped"),
            (StatusCodes.Status503ServiceUnavailable,
                "actor-database entity-behind entity-busy entity-incomplete entity-restarted "
                + "key-rotated not-caught-up not-started policy-missing stopped "
                + "no-responder publishes-full responder-busy "
                + "store-closed store-locked store-superseded topic-busy topic-failed"),
            (StatusCodes.Status504GatewayTimeout, "acks-missing request-timeout"),
            (StatusCodes.Status507InsufficientStorage, "store-full topic-full"),
        }.SelectMany(
            row => row.Codes.Split(' '), (row, code) => KeyValuePair.Create(code, row.Status))
            .ToFrozenDictionary(StringComparer.Ordinal);

    public static int StatusOf(string code) =>
        Statuses.GetValueOrDefault(code, StatusCodes.Status500InternalServerError);
}
