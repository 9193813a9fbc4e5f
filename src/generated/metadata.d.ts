// Generated from proto/metadata.proto by `npm run proto`. Do not edit.
import * as $protobuf from "protobufjs/minimal.js";

/** Namespace flotilla. */
export namespace flotilla {

    /** Namespace metadata. */
    namespace metadata {

        /**
         * Properties of an Endpoint.
         * @deprecated Use flotilla.metadata.Endpoint.$Properties instead.
         */
        interface IEndpoint extends flotilla.metadata.Endpoint.$Properties {
        }

        /** Represents an Endpoint. */
        class Endpoint {

            /**
             * Constructs a new Endpoint.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Endpoint.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Endpoint host. */
            host: string;

            /** Endpoint port. */
            port: number;

            /**
             * Encodes the specified Endpoint message. Does not implicitly {@link flotilla.metadata.Endpoint.verify|verify} messages.
             * @param message Endpoint message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Endpoint.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Endpoint message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Endpoint & flotilla.metadata.Endpoint.$Shape} Endpoint
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Endpoint & flotilla.metadata.Endpoint.$Shape;
        }

        namespace Endpoint {

            /** Properties of an Endpoint. */
            interface $Properties {

                /** Endpoint host */
                host?: (string|null);

                /** Endpoint port */
                port?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Endpoint. */
            type $Shape = flotilla.metadata.Endpoint.$Properties;
        }

        /**
         * Properties of a Nodes.
         * @deprecated Use flotilla.metadata.Nodes.$Properties instead.
         */
        interface INodes extends flotilla.metadata.Nodes.$Properties {
        }

        /** Represents a Nodes. */
        class Nodes {

            /**
             * Constructs a new Nodes.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Nodes.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Nodes nodes. */
            nodes: number[];

            /**
             * Encodes the specified Nodes message. Does not implicitly {@link flotilla.metadata.Nodes.verify|verify} messages.
             * @param message Nodes message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Nodes.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Nodes message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Nodes & flotilla.metadata.Nodes.$Shape} Nodes
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Nodes & flotilla.metadata.Nodes.$Shape;
        }

        namespace Nodes {

            /** Properties of a Nodes. */
            interface $Properties {

                /** Nodes nodes */
                nodes?: (number[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Nodes. */
            type $Shape = flotilla.metadata.Nodes.$Properties;
        }

        /**
         * Properties of a LossyReplica.
         * @deprecated Use flotilla.metadata.LossyReplica.$Properties instead.
         */
        interface ILossyReplica extends flotilla.metadata.LossyReplica.$Properties {
        }

        /** Represents a LossyReplica. */
        class LossyReplica {

            /**
             * Constructs a new LossyReplica.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.LossyReplica.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LossyReplica node. */
            node: number;

            /** LossyReplica lastTerm. */
            lastTerm: number;

            /** LossyReplica end. */
            end: number;

            /** LossyReplica failed. */
            failed: boolean;

            /** LossyReplica wasEligible. */
            wasEligible: boolean;

            /** LossyReplica matchedTerm. */
            matchedTerm: number;

            /** LossyReplica isShortened. */
            isShortened: boolean;

            /** LossyReplica eligibleDirectory. */
            eligibleDirectory?: (flotilla.metadata.EligibleDirectory.$Properties|null);

            /**
             * Encodes the specified LossyReplica message. Does not implicitly {@link flotilla.metadata.LossyReplica.verify|verify} messages.
             * @param message LossyReplica message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.LossyReplica.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LossyReplica message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.LossyReplica & flotilla.metadata.LossyReplica.$Shape} LossyReplica
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.LossyReplica & flotilla.metadata.LossyReplica.$Shape;
        }

        namespace LossyReplica {

            /** Properties of a LossyReplica. */
            interface $Properties {

                /** LossyReplica node */
                node?: (number|null);

                /** LossyReplica lastTerm */
                lastTerm?: (number|null);

                /** LossyReplica end */
                end?: (number|null);

                /** LossyReplica failed */
                failed?: (boolean|null);

                /** LossyReplica wasEligible */
                wasEligible?: (boolean|null);

                /** LossyReplica matchedTerm */
                matchedTerm?: (number|null);

                /** LossyReplica isShortened */
                isShortened?: (boolean|null);

                /** LossyReplica eligibleDirectory */
                eligibleDirectory?: (flotilla.metadata.EligibleDirectory.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LossyReplica. */
            type $Shape = flotilla.metadata.LossyReplica.$Properties;
        }

        /**
         * Properties of an EligibleDirectory.
         * @deprecated Use flotilla.metadata.EligibleDirectory.$Properties instead.
         */
        interface IEligibleDirectory extends flotilla.metadata.EligibleDirectory.$Properties {
        }

        /** Represents an EligibleDirectory. */
        class EligibleDirectory {

            /**
             * Constructs a new EligibleDirectory.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.EligibleDirectory.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** EligibleDirectory directory. */
            directory: string;

            /** EligibleDirectory incarnation. */
            incarnation: string;

            /**
             * Encodes the specified EligibleDirectory message. Does not implicitly {@link flotilla.metadata.EligibleDirectory.verify|verify} messages.
             * @param message EligibleDirectory message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.EligibleDirectory.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an EligibleDirectory message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.EligibleDirectory & flotilla.metadata.EligibleDirectory.$Shape} EligibleDirectory
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.EligibleDirectory & flotilla.metadata.EligibleDirectory.$Shape;
        }

        namespace EligibleDirectory {

            /** Properties of an EligibleDirectory. */
            interface $Properties {

                /** EligibleDirectory directory */
                directory?: (string|null);

                /** EligibleDirectory incarnation */
                incarnation?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an EligibleDirectory. */
            type $Shape = flotilla.metadata.EligibleDirectory.$Properties;
        }

        /**
         * Properties of a LossyReplicas.
         * @deprecated Use flotilla.metadata.LossyReplicas.$Properties instead.
         */
        interface ILossyReplicas extends flotilla.metadata.LossyReplicas.$Properties {
        }

        /** Represents a LossyReplicas. */
        class LossyReplicas {

            /**
             * Constructs a new LossyReplicas.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.LossyReplicas.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LossyReplicas replicas. */
            replicas: flotilla.metadata.LossyReplica.$Properties[];

            /**
             * Encodes the specified LossyReplicas message. Does not implicitly {@link flotilla.metadata.LossyReplicas.verify|verify} messages.
             * @param message LossyReplicas message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.LossyReplicas.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LossyReplicas message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.LossyReplicas & flotilla.metadata.LossyReplicas.$Shape} LossyReplicas
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.LossyReplicas & flotilla.metadata.LossyReplicas.$Shape;
        }

        namespace LossyReplicas {

            /** Properties of a LossyReplicas. */
            interface $Properties {

                /** LossyReplicas replicas */
                replicas?: (flotilla.metadata.LossyReplica.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LossyReplicas. */
            type $Shape = flotilla.metadata.LossyReplicas.$Properties;
        }

        /**
         * Properties of a Voter.
         * @deprecated Use flotilla.metadata.Voter.$Properties instead.
         */
        interface IVoter extends flotilla.metadata.Voter.$Properties {
        }

        /** Represents a Voter. */
        class Voter {

            /**
             * Constructs a new Voter.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Voter.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Voter node. */
            node: number;

            /** Voter directory. */
            directory: string;

            /**
             * Encodes the specified Voter message. Does not implicitly {@link flotilla.metadata.Voter.verify|verify} messages.
             * @param message Voter message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Voter.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Voter message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Voter & flotilla.metadata.Voter.$Shape} Voter
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Voter & flotilla.metadata.Voter.$Shape;
        }

        namespace Voter {

            /** Properties of a Voter. */
            interface $Properties {

                /** Voter node */
                node?: (number|null);

                /** Voter directory */
                directory?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Voter. */
            type $Shape = flotilla.metadata.Voter.$Properties;
        }

        /**
         * Properties of a Leadership.
         * @deprecated Use flotilla.metadata.Leadership.$Properties instead.
         */
        interface ILeadership extends flotilla.metadata.Leadership.$Properties {
        }

        /** Represents a Leadership. */
        class Leadership {

            /**
             * Constructs a new Leadership.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Leadership.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Leadership leader. */
            leader?: (flotilla.metadata.Life.$Properties|null);

            /** Leadership leaderTerm. */
            leaderTerm: number;

            /** Leadership unclean. */
            unclean: boolean;

            /** Leadership uncomparedTerm. */
            uncomparedTerm: number;

            /**
             * Encodes the specified Leadership message. Does not implicitly {@link flotilla.metadata.Leadership.verify|verify} messages.
             * @param message Leadership message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Leadership.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Leadership message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Leadership & flotilla.metadata.Leadership.$Shape} Leadership
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Leadership & flotilla.metadata.Leadership.$Shape;
        }

        namespace Leadership {

            /** Properties of a Leadership. */
            interface $Properties {

                /** Leadership leader */
                leader?: (flotilla.metadata.Life.$Properties|null);

                /** Leadership leaderTerm */
                leaderTerm?: (number|null);

                /** Leadership unclean */
                unclean?: (boolean|null);

                /** Leadership uncomparedTerm */
                uncomparedTerm?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Leadership. */
            type $Shape = flotilla.metadata.Leadership.$Properties;
        }

        /**
         * Properties of a Life.
         * @deprecated Use flotilla.metadata.Life.$Properties instead.
         */
        interface ILife extends flotilla.metadata.Life.$Properties {
        }

        /** Represents a Life. */
        class Life {

            /**
             * Constructs a new Life.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Life.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Life node. */
            node: number;

            /** Life incarnation. */
            incarnation: string;

            /**
             * Encodes the specified Life message. Does not implicitly {@link flotilla.metadata.Life.verify|verify} messages.
             * @param message Life message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Life.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Life message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Life & flotilla.metadata.Life.$Shape} Life
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Life & flotilla.metadata.Life.$Shape;
        }

        namespace Life {

            /** Properties of a Life. */
            interface $Properties {

                /** Life node */
                node?: (number|null);

                /** Life incarnation */
                incarnation?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Life. */
            type $Shape = flotilla.metadata.Life.$Properties;
        }

        /**
         * Properties of a ConfigScope.
         * @deprecated Use flotilla.metadata.ConfigScope.$Properties instead.
         */
        interface IConfigScope extends flotilla.metadata.ConfigScope.$Properties {
        }

        /** Represents a ConfigScope. */
        class ConfigScope {

            /**
             * Constructs a new ConfigScope.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ConfigScope.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ConfigScope kind. */
            kind: flotilla.metadata.ConfigScope.Kind;

            /** ConfigScope node. */
            node: number;

            /** ConfigScope topicId. */
            topicId: string;

            /** ConfigScope groupId. */
            groupId: string;

            /**
             * Encodes the specified ConfigScope message. Does not implicitly {@link flotilla.metadata.ConfigScope.verify|verify} messages.
             * @param message ConfigScope message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ConfigScope.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ConfigScope message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ConfigScope & flotilla.metadata.ConfigScope.$Shape} ConfigScope
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ConfigScope & flotilla.metadata.ConfigScope.$Shape;
        }

        namespace ConfigScope {

            /** Properties of a ConfigScope. */
            interface $Properties {

                /** ConfigScope kind */
                kind?: (flotilla.metadata.ConfigScope.Kind|null);

                /** ConfigScope node */
                node?: (number|null);

                /** ConfigScope topicId */
                topicId?: (string|null);

                /** ConfigScope groupId */
                groupId?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ConfigScope. */
            type $Shape = flotilla.metadata.ConfigScope.$Properties;

            /** Kind enum. */
            enum Kind {

                /** CLUSTER value */
                CLUSTER = 0,

                /** BROKER value */
                BROKER = 1,

                /** TOPIC value */
                TOPIC = 2,

                /** GROUP value */
                GROUP = 3
            }
        }

        /**
         * Properties of a ClusterCreated.
         * @deprecated Use flotilla.metadata.ClusterCreated.$Properties instead.
         */
        interface IClusterCreated extends flotilla.metadata.ClusterCreated.$Properties {
        }

        /** Represents a ClusterCreated. */
        class ClusterCreated {

            /**
             * Constructs a new ClusterCreated.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ClusterCreated.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ClusterCreated clusterId. */
            clusterId: string;

            /**
             * Encodes the specified ClusterCreated message. Does not implicitly {@link flotilla.metadata.ClusterCreated.verify|verify} messages.
             * @param message ClusterCreated message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ClusterCreated.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ClusterCreated message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ClusterCreated & flotilla.metadata.ClusterCreated.$Shape} ClusterCreated
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ClusterCreated & flotilla.metadata.ClusterCreated.$Shape;
        }

        namespace ClusterCreated {

            /** Properties of a ClusterCreated. */
            interface $Properties {

                /** ClusterCreated clusterId */
                clusterId?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ClusterCreated. */
            type $Shape = flotilla.metadata.ClusterCreated.$Properties;
        }

        /**
         * Properties of a Listener.
         * @deprecated Use flotilla.metadata.Listener.$Properties instead.
         */
        interface IListener extends flotilla.metadata.Listener.$Properties {
        }

        /** Represents a Listener. */
        class Listener {

            /**
             * Constructs a new Listener.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Listener.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Listener name. */
            name: string;

            /** Listener host. */
            host: string;

            /** Listener port. */
            port: number;

            /**
             * Encodes the specified Listener message. Does not implicitly {@link flotilla.metadata.Listener.verify|verify} messages.
             * @param message Listener message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Listener.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Listener message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Listener & flotilla.metadata.Listener.$Shape} Listener
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Listener & flotilla.metadata.Listener.$Shape;
        }

        namespace Listener {

            /** Properties of a Listener. */
            interface $Properties {

                /** Listener name */
                name?: (string|null);

                /** Listener host */
                host?: (string|null);

                /** Listener port */
                port?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Listener. */
            type $Shape = flotilla.metadata.Listener.$Properties;
        }

        /**
         * Properties of a BrokerRegistered.
         * @deprecated Use flotilla.metadata.BrokerRegistered.$Properties instead.
         */
        interface IBrokerRegistered extends flotilla.metadata.BrokerRegistered.$Properties {
        }

        /** Represents a BrokerRegistered. */
        class BrokerRegistered {

            /**
             * Constructs a new BrokerRegistered.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.BrokerRegistered.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** BrokerRegistered life. */
            life?: (flotilla.metadata.Life.$Properties|null);

            /** BrokerRegistered directory. */
            directory: string;

            /** BrokerRegistered kafka. */
            kafka?: (flotilla.metadata.Endpoint.$Properties|null);

            /** BrokerRegistered peer. */
            peer?: (flotilla.metadata.Endpoint.$Properties|null);

            /** BrokerRegistered admin. */
            admin?: (flotilla.metadata.Endpoint.$Properties|null);

            /** BrokerRegistered hasRack. */
            hasRack: boolean;

            /** BrokerRegistered rack. */
            rack: string;

            /** BrokerRegistered listeners. */
            listeners: flotilla.metadata.Listener.$Properties[];

            /** BrokerRegistered hasMachine. */
            hasMachine: boolean;

            /** BrokerRegistered machine. */
            machine: number;

            /** BrokerRegistered settings. */
            settings?: (flotilla.metadata.NodeSettings.$Properties|null);

            /**
             * Encodes the specified BrokerRegistered message. Does not implicitly {@link flotilla.metadata.BrokerRegistered.verify|verify} messages.
             * @param message BrokerRegistered message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.BrokerRegistered.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BrokerRegistered message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.BrokerRegistered & flotilla.metadata.BrokerRegistered.$Shape} BrokerRegistered
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.BrokerRegistered & flotilla.metadata.BrokerRegistered.$Shape;
        }

        namespace BrokerRegistered {

            /** Properties of a BrokerRegistered. */
            interface $Properties {

                /** BrokerRegistered life */
                life?: (flotilla.metadata.Life.$Properties|null);

                /** BrokerRegistered directory */
                directory?: (string|null);

                /** BrokerRegistered kafka */
                kafka?: (flotilla.metadata.Endpoint.$Properties|null);

                /** BrokerRegistered peer */
                peer?: (flotilla.metadata.Endpoint.$Properties|null);

                /** BrokerRegistered admin */
                admin?: (flotilla.metadata.Endpoint.$Properties|null);

                /** BrokerRegistered hasRack */
                hasRack?: (boolean|null);

                /** BrokerRegistered rack */
                rack?: (string|null);

                /** BrokerRegistered listeners */
                listeners?: (flotilla.metadata.Listener.$Properties[]|null);

                /** BrokerRegistered hasMachine */
                hasMachine?: (boolean|null);

                /** BrokerRegistered machine */
                machine?: (number|null);

                /** BrokerRegistered settings */
                settings?: (flotilla.metadata.NodeSettings.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BrokerRegistered. */
            type $Shape = flotilla.metadata.BrokerRegistered.$Properties;
        }

        /**
         * Properties of a NodeSettings.
         * @deprecated Use flotilla.metadata.NodeSettings.$Properties instead.
         */
        interface INodeSettings extends flotilla.metadata.NodeSettings.$Properties {
        }

        /** Represents a NodeSettings. */
        class NodeSettings {

            /**
             * Constructs a new NodeSettings.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.NodeSettings.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NodeSettings values. */
            values: flotilla.metadata.Config.$Properties[];

            /** NodeSettings retention. */
            retention: flotilla.metadata.Config.$Properties[];

            /** NodeSettings guards. */
            guards: string[];

            /** NodeSettings follows. */
            follows: string[];

            /** NodeSettings differs. */
            differs: string[];

            /** NodeSettings anonymous. */
            anonymous: flotilla.metadata.Config.$Properties[];

            /** NodeSettings stateBytes. */
            stateBytes: number;

            /** NodeSettings loweredLimits. */
            loweredLimits: flotilla.metadata.Config.$Properties[];

            /**
             * Encodes the specified NodeSettings message. Does not implicitly {@link flotilla.metadata.NodeSettings.verify|verify} messages.
             * @param message NodeSettings message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.NodeSettings.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeSettings message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.NodeSettings & flotilla.metadata.NodeSettings.$Shape} NodeSettings
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.NodeSettings & flotilla.metadata.NodeSettings.$Shape;
        }

        namespace NodeSettings {

            /** Properties of a NodeSettings. */
            interface $Properties {

                /** NodeSettings values */
                values?: (flotilla.metadata.Config.$Properties[]|null);

                /** NodeSettings retention */
                retention?: (flotilla.metadata.Config.$Properties[]|null);

                /** NodeSettings guards */
                guards?: (string[]|null);

                /** NodeSettings follows */
                follows?: (string[]|null);

                /** NodeSettings differs */
                differs?: (string[]|null);

                /** NodeSettings anonymous */
                anonymous?: (flotilla.metadata.Config.$Properties[]|null);

                /** NodeSettings stateBytes */
                stateBytes?: (number|null);

                /** NodeSettings loweredLimits */
                loweredLimits?: (flotilla.metadata.Config.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NodeSettings. */
            type $Shape = flotilla.metadata.NodeSettings.$Properties;
        }

        /**
         * Properties of a BrokerSettingsSet.
         * @deprecated Use flotilla.metadata.BrokerSettingsSet.$Properties instead.
         */
        interface IBrokerSettingsSet extends flotilla.metadata.BrokerSettingsSet.$Properties {
        }

        /** Represents a BrokerSettingsSet. */
        class BrokerSettingsSet {

            /**
             * Constructs a new BrokerSettingsSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.BrokerSettingsSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** BrokerSettingsSet life. */
            life?: (flotilla.metadata.Life.$Properties|null);

            /** BrokerSettingsSet settings. */
            settings?: (flotilla.metadata.NodeSettings.$Properties|null);

            /**
             * Encodes the specified BrokerSettingsSet message. Does not implicitly {@link flotilla.metadata.BrokerSettingsSet.verify|verify} messages.
             * @param message BrokerSettingsSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.BrokerSettingsSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BrokerSettingsSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.BrokerSettingsSet & flotilla.metadata.BrokerSettingsSet.$Shape} BrokerSettingsSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.BrokerSettingsSet & flotilla.metadata.BrokerSettingsSet.$Shape;
        }

        namespace BrokerSettingsSet {

            /** Properties of a BrokerSettingsSet. */
            interface $Properties {

                /** BrokerSettingsSet life */
                life?: (flotilla.metadata.Life.$Properties|null);

                /** BrokerSettingsSet settings */
                settings?: (flotilla.metadata.NodeSettings.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BrokerSettingsSet. */
            type $Shape = flotilla.metadata.BrokerSettingsSet.$Properties;
        }

        /**
         * Properties of an ImportOwner.
         * @deprecated Use flotilla.metadata.ImportOwner.$Properties instead.
         */
        interface IImportOwner extends flotilla.metadata.ImportOwner.$Properties {
        }

        /** Represents an ImportOwner. */
        class ImportOwner {

            /**
             * Constructs a new ImportOwner.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ImportOwner.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ImportOwner kind. */
            kind: string;

            /** ImportOwner name. */
            name: string;

            /**
             * Encodes the specified ImportOwner message. Does not implicitly {@link flotilla.metadata.ImportOwner.verify|verify} messages.
             * @param message ImportOwner message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ImportOwner.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ImportOwner message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ImportOwner & flotilla.metadata.ImportOwner.$Shape} ImportOwner
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ImportOwner & flotilla.metadata.ImportOwner.$Shape;
        }

        namespace ImportOwner {

            /** Properties of an ImportOwner. */
            interface $Properties {

                /** ImportOwner kind */
                kind?: (string|null);

                /** ImportOwner name */
                name?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ImportOwner. */
            type $Shape = flotilla.metadata.ImportOwner.$Properties;
        }

        /**
         * Properties of an ImportFinished.
         * @deprecated Use flotilla.metadata.ImportFinished.$Properties instead.
         */
        interface IImportFinished extends flotilla.metadata.ImportFinished.$Properties {
        }

        /** Represents an ImportFinished. */
        class ImportFinished {

            /**
             * Constructs a new ImportFinished.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ImportFinished.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ImportFinished topicId. */
            topicId: string;

            /** ImportFinished startsQuorum. */
            startsQuorum: boolean;

            /**
             * Encodes the specified ImportFinished message. Does not implicitly {@link flotilla.metadata.ImportFinished.verify|verify} messages.
             * @param message ImportFinished message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ImportFinished.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ImportFinished message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ImportFinished & flotilla.metadata.ImportFinished.$Shape} ImportFinished
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ImportFinished & flotilla.metadata.ImportFinished.$Shape;
        }

        namespace ImportFinished {

            /** Properties of an ImportFinished. */
            interface $Properties {

                /** ImportFinished topicId */
                topicId?: (string|null);

                /** ImportFinished startsQuorum */
                startsQuorum?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ImportFinished. */
            type $Shape = flotilla.metadata.ImportFinished.$Properties;
        }

        /**
         * Properties of a TopicCreated.
         * @deprecated Use flotilla.metadata.TopicCreated.$Properties instead.
         */
        interface ITopicCreated extends flotilla.metadata.TopicCreated.$Properties {
        }

        /** Represents a TopicCreated. */
        class TopicCreated {

            /**
             * Constructs a new TopicCreated.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.TopicCreated.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TopicCreated topicId. */
            topicId: string;

            /** TopicCreated name. */
            name: string;

            /** TopicCreated internal. */
            internal: boolean;

            /** TopicCreated importing. */
            importing?: (flotilla.metadata.ImportOwner.$Properties|null);

            /**
             * Encodes the specified TopicCreated message. Does not implicitly {@link flotilla.metadata.TopicCreated.verify|verify} messages.
             * @param message TopicCreated message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.TopicCreated.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TopicCreated message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.TopicCreated & flotilla.metadata.TopicCreated.$Shape} TopicCreated
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.TopicCreated & flotilla.metadata.TopicCreated.$Shape;
        }

        namespace TopicCreated {

            /** Properties of a TopicCreated. */
            interface $Properties {

                /** TopicCreated topicId */
                topicId?: (string|null);

                /** TopicCreated name */
                name?: (string|null);

                /** TopicCreated internal */
                internal?: (boolean|null);

                /** TopicCreated importing */
                importing?: (flotilla.metadata.ImportOwner.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TopicCreated. */
            type $Shape = flotilla.metadata.TopicCreated.$Properties;
        }

        /**
         * Properties of a TopicRemoved.
         * @deprecated Use flotilla.metadata.TopicRemoved.$Properties instead.
         */
        interface ITopicRemoved extends flotilla.metadata.TopicRemoved.$Properties {
        }

        /** Represents a TopicRemoved. */
        class TopicRemoved {

            /**
             * Constructs a new TopicRemoved.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.TopicRemoved.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TopicRemoved topicId. */
            topicId: string;

            /** TopicRemoved nextIdBase. */
            nextIdBase: number;

            /**
             * Encodes the specified TopicRemoved message. Does not implicitly {@link flotilla.metadata.TopicRemoved.verify|verify} messages.
             * @param message TopicRemoved message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.TopicRemoved.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TopicRemoved message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.TopicRemoved & flotilla.metadata.TopicRemoved.$Shape} TopicRemoved
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.TopicRemoved & flotilla.metadata.TopicRemoved.$Shape;
        }

        namespace TopicRemoved {

            /** Properties of a TopicRemoved. */
            interface $Properties {

                /** TopicRemoved topicId */
                topicId?: (string|null);

                /** TopicRemoved nextIdBase */
                nextIdBase?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TopicRemoved. */
            type $Shape = flotilla.metadata.TopicRemoved.$Properties;
        }

        /** Replication enum. */
        enum Replication {

            /** ISR value */
            ISR = 0,

            /** QUORUM value */
            QUORUM = 1
        }

        /**
         * Properties of a PartitionCreated.
         * @deprecated Use flotilla.metadata.PartitionCreated.$Properties instead.
         */
        interface IPartitionCreated extends flotilla.metadata.PartitionCreated.$Properties {
        }

        /** Represents a PartitionCreated. */
        class PartitionCreated {

            /**
             * Constructs a new PartitionCreated.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.PartitionCreated.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PartitionCreated topicId. */
            topicId: string;

            /** PartitionCreated partition. */
            partition: number;

            /** PartitionCreated replicas. */
            replicas: number[];

            /** PartitionCreated isr. */
            isr: number[];

            /** PartitionCreated leadership. */
            leadership?: (flotilla.metadata.Leadership.$Properties|null);

            /** PartitionCreated replication. */
            replication: flotilla.metadata.Replication;

            /**
             * Encodes the specified PartitionCreated message. Does not implicitly {@link flotilla.metadata.PartitionCreated.verify|verify} messages.
             * @param message PartitionCreated message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.PartitionCreated.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PartitionCreated message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.PartitionCreated & flotilla.metadata.PartitionCreated.$Shape} PartitionCreated
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.PartitionCreated & flotilla.metadata.PartitionCreated.$Shape;
        }

        namespace PartitionCreated {

            /** Properties of a PartitionCreated. */
            interface $Properties {

                /** PartitionCreated topicId */
                topicId?: (string|null);

                /** PartitionCreated partition */
                partition?: (number|null);

                /** PartitionCreated replicas */
                replicas?: (number[]|null);

                /** PartitionCreated isr */
                isr?: (number[]|null);

                /** PartitionCreated leadership */
                leadership?: (flotilla.metadata.Leadership.$Properties|null);

                /** PartitionCreated replication */
                replication?: (flotilla.metadata.Replication|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PartitionCreated. */
            type $Shape = flotilla.metadata.PartitionCreated.$Properties;
        }

        /**
         * Properties of a ChangeCause.
         * @deprecated Use flotilla.metadata.ChangeCause.$Properties instead.
         */
        interface IChangeCause extends flotilla.metadata.ChangeCause.$Properties {
        }

        /** Represents a ChangeCause. */
        class ChangeCause {

            /**
             * Constructs a new ChangeCause.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ChangeCause.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ChangeCause reason. */
            reason: string;

            /** ChangeCause nodes. */
            nodes: number[];

            /** ChangeCause time. */
            time: number;

            /**
             * Encodes the specified ChangeCause message. Does not implicitly {@link flotilla.metadata.ChangeCause.verify|verify} messages.
             * @param message ChangeCause message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ChangeCause.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeCause message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ChangeCause & flotilla.metadata.ChangeCause.$Shape} ChangeCause
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ChangeCause & flotilla.metadata.ChangeCause.$Shape;
        }

        namespace ChangeCause {

            /** Properties of a ChangeCause. */
            interface $Properties {

                /** ChangeCause reason */
                reason?: (string|null);

                /** ChangeCause nodes */
                nodes?: (number[]|null);

                /** ChangeCause time */
                time?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ChangeCause. */
            type $Shape = flotilla.metadata.ChangeCause.$Properties;
        }

        /**
         * Properties of a Reassignment.
         * @deprecated Use flotilla.metadata.Reassignment.$Properties instead.
         */
        interface IReassignment extends flotilla.metadata.Reassignment.$Properties {
        }

        /** Represents a Reassignment. */
        class Reassignment {

            /**
             * Constructs a new Reassignment.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Reassignment.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Reassignment original. */
            original: number[];

            /** Reassignment target. */
            target: number[];

            /** Reassignment goal. */
            goal: string;

            /**
             * Encodes the specified Reassignment message. Does not implicitly {@link flotilla.metadata.Reassignment.verify|verify} messages.
             * @param message Reassignment message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Reassignment.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Reassignment message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Reassignment & flotilla.metadata.Reassignment.$Shape} Reassignment
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Reassignment & flotilla.metadata.Reassignment.$Shape;
        }

        namespace Reassignment {

            /** Properties of a Reassignment. */
            interface $Properties {

                /** Reassignment original */
                original?: (number[]|null);

                /** Reassignment target */
                target?: (number[]|null);

                /** Reassignment goal */
                goal?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Reassignment. */
            type $Shape = flotilla.metadata.Reassignment.$Properties;
        }

        /**
         * Properties of a PartitionChanged.
         * @deprecated Use flotilla.metadata.PartitionChanged.$Properties instead.
         */
        interface IPartitionChanged extends flotilla.metadata.PartitionChanged.$Properties {
        }

        /** Represents a PartitionChanged. */
        class PartitionChanged {

            /**
             * Constructs a new PartitionChanged.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.PartitionChanged.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PartitionChanged topicId. */
            topicId: string;

            /** PartitionChanged partition. */
            partition: number;

            /** PartitionChanged version. */
            version: number;

            /** PartitionChanged replicas. */
            replicas?: (flotilla.metadata.Nodes.$Properties|null);

            /** PartitionChanged isr. */
            isr?: (flotilla.metadata.Nodes.$Properties|null);

            /** PartitionChanged elr. */
            elr?: (flotilla.metadata.Nodes.$Properties|null);

            /** PartitionChanged lossy. */
            lossy?: (flotilla.metadata.LossyReplicas.$Properties|null);

            /** PartitionChanged leadership. */
            leadership?: (flotilla.metadata.Leadership.$Properties|null);

            /** PartitionChanged reassignment. */
            reassignment?: (flotilla.metadata.Reassignment.$Properties|null);

            /** PartitionChanged cause. */
            cause?: (flotilla.metadata.ChangeCause.$Properties|null);

            /**
             * Encodes the specified PartitionChanged message. Does not implicitly {@link flotilla.metadata.PartitionChanged.verify|verify} messages.
             * @param message PartitionChanged message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.PartitionChanged.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PartitionChanged message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.PartitionChanged & flotilla.metadata.PartitionChanged.$Shape} PartitionChanged
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.PartitionChanged & flotilla.metadata.PartitionChanged.$Shape;
        }

        namespace PartitionChanged {

            /** Properties of a PartitionChanged. */
            interface $Properties {

                /** PartitionChanged topicId */
                topicId?: (string|null);

                /** PartitionChanged partition */
                partition?: (number|null);

                /** PartitionChanged version */
                version?: (number|null);

                /** PartitionChanged replicas */
                replicas?: (flotilla.metadata.Nodes.$Properties|null);

                /** PartitionChanged isr */
                isr?: (flotilla.metadata.Nodes.$Properties|null);

                /** PartitionChanged elr */
                elr?: (flotilla.metadata.Nodes.$Properties|null);

                /** PartitionChanged lossy */
                lossy?: (flotilla.metadata.LossyReplicas.$Properties|null);

                /** PartitionChanged leadership */
                leadership?: (flotilla.metadata.Leadership.$Properties|null);

                /** PartitionChanged reassignment */
                reassignment?: (flotilla.metadata.Reassignment.$Properties|null);

                /** PartitionChanged cause */
                cause?: (flotilla.metadata.ChangeCause.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PartitionChanged. */
            type $Shape = flotilla.metadata.PartitionChanged.$Properties;
        }

        /**
         * Properties of a QuorumLeaderReported.
         * @deprecated Use flotilla.metadata.QuorumLeaderReported.$Properties instead.
         */
        interface IQuorumLeaderReported extends flotilla.metadata.QuorumLeaderReported.$Properties {
        }

        /** Represents a QuorumLeaderReported. */
        class QuorumLeaderReported {

            /**
             * Constructs a new QuorumLeaderReported.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.QuorumLeaderReported.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** QuorumLeaderReported topicId. */
            topicId: string;

            /** QuorumLeaderReported partition. */
            partition: number;

            /** QuorumLeaderReported leader. */
            leader?: (flotilla.metadata.Life.$Properties|null);

            /** QuorumLeaderReported leaderTerm. */
            leaderTerm: number;

            /** QuorumLeaderReported cause. */
            cause?: (flotilla.metadata.ChangeCause.$Properties|null);

            /**
             * Encodes the specified QuorumLeaderReported message. Does not implicitly {@link flotilla.metadata.QuorumLeaderReported.verify|verify} messages.
             * @param message QuorumLeaderReported message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.QuorumLeaderReported.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a QuorumLeaderReported message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.QuorumLeaderReported & flotilla.metadata.QuorumLeaderReported.$Shape} QuorumLeaderReported
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.QuorumLeaderReported & flotilla.metadata.QuorumLeaderReported.$Shape;
        }

        namespace QuorumLeaderReported {

            /** Properties of a QuorumLeaderReported. */
            interface $Properties {

                /** QuorumLeaderReported topicId */
                topicId?: (string|null);

                /** QuorumLeaderReported partition */
                partition?: (number|null);

                /** QuorumLeaderReported leader */
                leader?: (flotilla.metadata.Life.$Properties|null);

                /** QuorumLeaderReported leaderTerm */
                leaderTerm?: (number|null);

                /** QuorumLeaderReported cause */
                cause?: (flotilla.metadata.ChangeCause.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a QuorumLeaderReported. */
            type $Shape = flotilla.metadata.QuorumLeaderReported.$Properties;
        }

        /**
         * Properties of a ConfigSet.
         * @deprecated Use flotilla.metadata.ConfigSet.$Properties instead.
         */
        interface IConfigSet extends flotilla.metadata.ConfigSet.$Properties {
        }

        /** Represents a ConfigSet. */
        class ConfigSet {

            /**
             * Constructs a new ConfigSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ConfigSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ConfigSet scope. */
            scope?: (flotilla.metadata.ConfigScope.$Properties|null);

            /** ConfigSet key. */
            key: string;

            /** ConfigSet value. */
            value: string;

            /**
             * Encodes the specified ConfigSet message. Does not implicitly {@link flotilla.metadata.ConfigSet.verify|verify} messages.
             * @param message ConfigSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ConfigSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ConfigSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ConfigSet & flotilla.metadata.ConfigSet.$Shape} ConfigSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ConfigSet & flotilla.metadata.ConfigSet.$Shape;
        }

        namespace ConfigSet {

            /** Properties of a ConfigSet. */
            interface $Properties {

                /** ConfigSet scope */
                scope?: (flotilla.metadata.ConfigScope.$Properties|null);

                /** ConfigSet key */
                key?: (string|null);

                /** ConfigSet value */
                value?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ConfigSet. */
            type $Shape = flotilla.metadata.ConfigSet.$Properties;
        }

        /**
         * Properties of a ConfigRemoved.
         * @deprecated Use flotilla.metadata.ConfigRemoved.$Properties instead.
         */
        interface IConfigRemoved extends flotilla.metadata.ConfigRemoved.$Properties {
        }

        /** Represents a ConfigRemoved. */
        class ConfigRemoved {

            /**
             * Constructs a new ConfigRemoved.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ConfigRemoved.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ConfigRemoved scope. */
            scope?: (flotilla.metadata.ConfigScope.$Properties|null);

            /** ConfigRemoved key. */
            key: string;

            /**
             * Encodes the specified ConfigRemoved message. Does not implicitly {@link flotilla.metadata.ConfigRemoved.verify|verify} messages.
             * @param message ConfigRemoved message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ConfigRemoved.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ConfigRemoved message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ConfigRemoved & flotilla.metadata.ConfigRemoved.$Shape} ConfigRemoved
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ConfigRemoved & flotilla.metadata.ConfigRemoved.$Shape;
        }

        namespace ConfigRemoved {

            /** Properties of a ConfigRemoved. */
            interface $Properties {

                /** ConfigRemoved scope */
                scope?: (flotilla.metadata.ConfigScope.$Properties|null);

                /** ConfigRemoved key */
                key?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ConfigRemoved. */
            type $Shape = flotilla.metadata.ConfigRemoved.$Properties;
        }

        /**
         * Properties of a GapMarker.
         * @deprecated Use flotilla.metadata.GapMarker.$Properties instead.
         */
        interface IGapMarker extends flotilla.metadata.GapMarker.$Properties {
        }

        /** Represents a GapMarker. */
        class GapMarker {

            /**
             * Constructs a new GapMarker.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.GapMarker.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** GapMarker producerId. */
            producerId: number;

            /** GapMarker producerEpoch. */
            producerEpoch: number;

            /** GapMarker committed. */
            committed: boolean;

            /**
             * Encodes the specified GapMarker message. Does not implicitly {@link flotilla.metadata.GapMarker.verify|verify} messages.
             * @param message GapMarker message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.GapMarker.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GapMarker message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.GapMarker & flotilla.metadata.GapMarker.$Shape} GapMarker
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.GapMarker & flotilla.metadata.GapMarker.$Shape;
        }

        namespace GapMarker {

            /** Properties of a GapMarker. */
            interface $Properties {

                /** GapMarker producerId */
                producerId?: (number|null);

                /** GapMarker producerEpoch */
                producerEpoch?: (number|null);

                /** GapMarker committed */
                committed?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GapMarker. */
            type $Shape = flotilla.metadata.GapMarker.$Properties;
        }

        /**
         * Properties of a Gap.
         * @deprecated Use flotilla.metadata.Gap.$Properties instead.
         */
        interface IGap extends flotilla.metadata.Gap.$Properties {
        }

        /** Represents a Gap. */
        class Gap {

            /**
             * Constructs a new Gap.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Gap.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Gap partition. */
            partition: number;

            /** Gap base. */
            base: number;

            /** Gap end. */
            end: number;

            /** Gap term. */
            term: number;

            /** Gap marker. */
            marker?: (flotilla.metadata.GapMarker.$Properties|null);

            /** Gap voters. */
            voters: flotilla.metadata.Voter.$Properties[];

            /** Gap listsOpenProducers. */
            listsOpenProducers: boolean;

            /** Gap openProducers. */
            openProducers: number[];

            /**
             * Encodes the specified Gap message. Does not implicitly {@link flotilla.metadata.Gap.verify|verify} messages.
             * @param message Gap message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Gap.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Gap message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Gap & flotilla.metadata.Gap.$Shape} Gap
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Gap & flotilla.metadata.Gap.$Shape;
        }

        namespace Gap {

            /** Properties of a Gap. */
            interface $Properties {

                /** Gap partition */
                partition?: (number|null);

                /** Gap base */
                base?: (number|null);

                /** Gap end */
                end?: (number|null);

                /** Gap term */
                term?: (number|null);

                /** Gap marker */
                marker?: (flotilla.metadata.GapMarker.$Properties|null);

                /** Gap voters */
                voters?: (flotilla.metadata.Voter.$Properties[]|null);

                /** Gap listsOpenProducers */
                listsOpenProducers?: (boolean|null);

                /** Gap openProducers */
                openProducers?: (number[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Gap. */
            type $Shape = flotilla.metadata.Gap.$Properties;
        }

        /**
         * Properties of a GapsSet.
         * @deprecated Use flotilla.metadata.GapsSet.$Properties instead.
         */
        interface IGapsSet extends flotilla.metadata.GapsSet.$Properties {
        }

        /** Represents a GapsSet. */
        class GapsSet {

            /**
             * Constructs a new GapsSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.GapsSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** GapsSet topicId. */
            topicId: string;

            /** GapsSet partition. */
            partition: number;

            /** GapsSet gaps. */
            gaps: flotilla.metadata.Gap.$Properties[];

            /**
             * Encodes the specified GapsSet message. Does not implicitly {@link flotilla.metadata.GapsSet.verify|verify} messages.
             * @param message GapsSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.GapsSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GapsSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.GapsSet & flotilla.metadata.GapsSet.$Shape} GapsSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.GapsSet & flotilla.metadata.GapsSet.$Shape;
        }

        namespace GapsSet {

            /** Properties of a GapsSet. */
            interface $Properties {

                /** GapsSet topicId */
                topicId?: (string|null);

                /** GapsSet partition */
                partition?: (number|null);

                /** GapsSet gaps */
                gaps?: (flotilla.metadata.Gap.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GapsSet. */
            type $Shape = flotilla.metadata.GapsSet.$Properties;
        }

        /**
         * Properties of an OverriddenConfig.
         * @deprecated Use flotilla.metadata.OverriddenConfig.$Properties instead.
         */
        interface IOverriddenConfig extends flotilla.metadata.OverriddenConfig.$Properties {
        }

        /** Represents an OverriddenConfig. */
        class OverriddenConfig {

            /**
             * Constructs a new OverriddenConfig.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.OverriddenConfig.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** OverriddenConfig key. */
            key: string;

            /** OverriddenConfig isDeclared. */
            isDeclared: boolean;

            /** OverriddenConfig declared. */
            declared: string;

            /**
             * Encodes the specified OverriddenConfig message. Does not implicitly {@link flotilla.metadata.OverriddenConfig.verify|verify} messages.
             * @param message OverriddenConfig message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.OverriddenConfig.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OverriddenConfig message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.OverriddenConfig & flotilla.metadata.OverriddenConfig.$Shape} OverriddenConfig
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.OverriddenConfig & flotilla.metadata.OverriddenConfig.$Shape;
        }

        namespace OverriddenConfig {

            /** Properties of an OverriddenConfig. */
            interface $Properties {

                /** OverriddenConfig key */
                key?: (string|null);

                /** OverriddenConfig isDeclared */
                isDeclared?: (boolean|null);

                /** OverriddenConfig declared */
                declared?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an OverriddenConfig. */
            type $Shape = flotilla.metadata.OverriddenConfig.$Properties;
        }

        /**
         * Properties of an OverridesSet.
         * @deprecated Use flotilla.metadata.OverridesSet.$Properties instead.
         */
        interface IOverridesSet extends flotilla.metadata.OverridesSet.$Properties {
        }

        /** Represents an OverridesSet. */
        class OverridesSet {

            /**
             * Constructs a new OverridesSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.OverridesSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** OverridesSet topicId. */
            topicId: string;

            /** OverridesSet overridden. */
            overridden: flotilla.metadata.OverriddenConfig.$Properties[];

            /**
             * Encodes the specified OverridesSet message. Does not implicitly {@link flotilla.metadata.OverridesSet.verify|verify} messages.
             * @param message OverridesSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.OverridesSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OverridesSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.OverridesSet & flotilla.metadata.OverridesSet.$Shape} OverridesSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.OverridesSet & flotilla.metadata.OverridesSet.$Shape;
        }

        namespace OverridesSet {

            /** Properties of an OverridesSet. */
            interface $Properties {

                /** OverridesSet topicId */
                topicId?: (string|null);

                /** OverridesSet overridden */
                overridden?: (flotilla.metadata.OverriddenConfig.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an OverridesSet. */
            type $Shape = flotilla.metadata.OverridesSet.$Properties;
        }

        /**
         * Properties of a ProducerIdsAllocated.
         * @deprecated Use flotilla.metadata.ProducerIdsAllocated.$Properties instead.
         */
        interface IProducerIdsAllocated extends flotilla.metadata.ProducerIdsAllocated.$Properties {
        }

        /** Represents a ProducerIdsAllocated. */
        class ProducerIdsAllocated {

            /**
             * Constructs a new ProducerIdsAllocated.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ProducerIdsAllocated.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ProducerIdsAllocated life. */
            life?: (flotilla.metadata.Life.$Properties|null);

            /** ProducerIdsAllocated next. */
            next: number;

            /**
             * Encodes the specified ProducerIdsAllocated message. Does not implicitly {@link flotilla.metadata.ProducerIdsAllocated.verify|verify} messages.
             * @param message ProducerIdsAllocated message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ProducerIdsAllocated.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ProducerIdsAllocated message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ProducerIdsAllocated & flotilla.metadata.ProducerIdsAllocated.$Shape} ProducerIdsAllocated
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ProducerIdsAllocated & flotilla.metadata.ProducerIdsAllocated.$Shape;
        }

        namespace ProducerIdsAllocated {

            /** Properties of a ProducerIdsAllocated. */
            interface $Properties {

                /** ProducerIdsAllocated life */
                life?: (flotilla.metadata.Life.$Properties|null);

                /** ProducerIdsAllocated next */
                next?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ProducerIdsAllocated. */
            type $Shape = flotilla.metadata.ProducerIdsAllocated.$Properties;
        }

        /**
         * Properties of a FeatureLevelSet.
         * @deprecated Use flotilla.metadata.FeatureLevelSet.$Properties instead.
         */
        interface IFeatureLevelSet extends flotilla.metadata.FeatureLevelSet.$Properties {
        }

        /** Represents a FeatureLevelSet. */
        class FeatureLevelSet {

            /**
             * Constructs a new FeatureLevelSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.FeatureLevelSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FeatureLevelSet level. */
            level: number;

            /** FeatureLevelSet upgradedAt. */
            upgradedAt: number;

            /**
             * Encodes the specified FeatureLevelSet message. Does not implicitly {@link flotilla.metadata.FeatureLevelSet.verify|verify} messages.
             * @param message FeatureLevelSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.FeatureLevelSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FeatureLevelSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.FeatureLevelSet & flotilla.metadata.FeatureLevelSet.$Shape} FeatureLevelSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.FeatureLevelSet & flotilla.metadata.FeatureLevelSet.$Shape;
        }

        namespace FeatureLevelSet {

            /** Properties of a FeatureLevelSet. */
            interface $Properties {

                /** FeatureLevelSet level */
                level?: (number|null);

                /** FeatureLevelSet upgradedAt */
                upgradedAt?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FeatureLevelSet. */
            type $Shape = flotilla.metadata.FeatureLevelSet.$Properties;
        }

        /**
         * Properties of a ReportedVoters.
         * @deprecated Use flotilla.metadata.ReportedVoters.$Properties instead.
         */
        interface IReportedVoters extends flotilla.metadata.ReportedVoters.$Properties {
        }

        /** Represents a ReportedVoters. */
        class ReportedVoters {

            /**
             * Constructs a new ReportedVoters.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ReportedVoters.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ReportedVoters voters. */
            voters: flotilla.metadata.Voter.$Properties[];

            /** ReportedVoters end. */
            end: number;

            /** ReportedVoters term. */
            term: number;

            /**
             * Encodes the specified ReportedVoters message. Does not implicitly {@link flotilla.metadata.ReportedVoters.verify|verify} messages.
             * @param message ReportedVoters message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ReportedVoters.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReportedVoters message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ReportedVoters & flotilla.metadata.ReportedVoters.$Shape} ReportedVoters
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ReportedVoters & flotilla.metadata.ReportedVoters.$Shape;
        }

        namespace ReportedVoters {

            /** Properties of a ReportedVoters. */
            interface $Properties {

                /** ReportedVoters voters */
                voters?: (flotilla.metadata.Voter.$Properties[]|null);

                /** ReportedVoters end */
                end?: (number|null);

                /** ReportedVoters term */
                term?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReportedVoters. */
            type $Shape = flotilla.metadata.ReportedVoters.$Properties;
        }

        /**
         * Properties of a QuorumVotersReported.
         * @deprecated Use flotilla.metadata.QuorumVotersReported.$Properties instead.
         */
        interface IQuorumVotersReported extends flotilla.metadata.QuorumVotersReported.$Properties {
        }

        /** Represents a QuorumVotersReported. */
        class QuorumVotersReported {

            /**
             * Constructs a new QuorumVotersReported.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.QuorumVotersReported.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** QuorumVotersReported topicId. */
            topicId: string;

            /** QuorumVotersReported partition. */
            partition: number;

            /** QuorumVotersReported reported. */
            reported?: (flotilla.metadata.ReportedVoters.$Properties|null);

            /**
             * Encodes the specified QuorumVotersReported message. Does not implicitly {@link flotilla.metadata.QuorumVotersReported.verify|verify} messages.
             * @param message QuorumVotersReported message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.QuorumVotersReported.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a QuorumVotersReported message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.QuorumVotersReported & flotilla.metadata.QuorumVotersReported.$Shape} QuorumVotersReported
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.QuorumVotersReported & flotilla.metadata.QuorumVotersReported.$Shape;
        }

        namespace QuorumVotersReported {

            /** Properties of a QuorumVotersReported. */
            interface $Properties {

                /** QuorumVotersReported topicId */
                topicId?: (string|null);

                /** QuorumVotersReported partition */
                partition?: (number|null);

                /** QuorumVotersReported reported */
                reported?: (flotilla.metadata.ReportedVoters.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a QuorumVotersReported. */
            type $Shape = flotilla.metadata.QuorumVotersReported.$Properties;
        }

        /**
         * Properties of a ScramCredential.
         * @deprecated Use flotilla.metadata.ScramCredential.$Properties instead.
         */
        interface IScramCredential extends flotilla.metadata.ScramCredential.$Properties {
        }

        /** Represents a ScramCredential. */
        class ScramCredential {

            /**
             * Constructs a new ScramCredential.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ScramCredential.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ScramCredential mechanism. */
            mechanism: string;

            /** ScramCredential iterations. */
            iterations: number;

            /** ScramCredential salt. */
            salt: string;

            /** ScramCredential storedKey. */
            storedKey: string;

            /** ScramCredential serverKey. */
            serverKey: string;

            /**
             * Encodes the specified ScramCredential message. Does not implicitly {@link flotilla.metadata.ScramCredential.verify|verify} messages.
             * @param message ScramCredential message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ScramCredential.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ScramCredential message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ScramCredential & flotilla.metadata.ScramCredential.$Shape} ScramCredential
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ScramCredential & flotilla.metadata.ScramCredential.$Shape;
        }

        namespace ScramCredential {

            /** Properties of a ScramCredential. */
            interface $Properties {

                /** ScramCredential mechanism */
                mechanism?: (string|null);

                /** ScramCredential iterations */
                iterations?: (number|null);

                /** ScramCredential salt */
                salt?: (string|null);

                /** ScramCredential storedKey */
                storedKey?: (string|null);

                /** ScramCredential serverKey */
                serverKey?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ScramCredential. */
            type $Shape = flotilla.metadata.ScramCredential.$Properties;
        }

        /**
         * Properties of a User.
         * @deprecated Use flotilla.metadata.User.$Properties instead.
         */
        interface IUser extends flotilla.metadata.User.$Properties {
        }

        /** Represents a User. */
        class User {

            /**
             * Constructs a new User.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.User.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** User name. */
            name: string;

            /** User credentials. */
            credentials: flotilla.metadata.ScramCredential.$Properties[];

            /**
             * Encodes the specified User message. Does not implicitly {@link flotilla.metadata.User.verify|verify} messages.
             * @param message User message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.User.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a User message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.User & flotilla.metadata.User.$Shape} User
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.User & flotilla.metadata.User.$Shape;
        }

        namespace User {

            /** Properties of a User. */
            interface $Properties {

                /** User name */
                name?: (string|null);

                /** User credentials */
                credentials?: (flotilla.metadata.ScramCredential.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a User. */
            type $Shape = flotilla.metadata.User.$Properties;
        }

        /**
         * Properties of an Acl.
         * @deprecated Use flotilla.metadata.Acl.$Properties instead.
         */
        interface IAcl extends flotilla.metadata.Acl.$Properties {
        }

        /** Represents an Acl. */
        class Acl {

            /**
             * Constructs a new Acl.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Acl.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Acl resourceType. */
            resourceType: string;

            /** Acl name. */
            name: string;

            /** Acl pattern. */
            pattern: string;

            /** Acl principal. */
            principal: string;

            /** Acl host. */
            host: string;

            /** Acl operation. */
            operation: string;

            /** Acl permission. */
            permission: string;

            /**
             * Encodes the specified Acl message. Does not implicitly {@link flotilla.metadata.Acl.verify|verify} messages.
             * @param message Acl message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Acl.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Acl message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Acl & flotilla.metadata.Acl.$Shape} Acl
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Acl & flotilla.metadata.Acl.$Shape;
        }

        namespace Acl {

            /** Properties of an Acl. */
            interface $Properties {

                /** Acl resourceType */
                resourceType?: (string|null);

                /** Acl name */
                name?: (string|null);

                /** Acl pattern */
                pattern?: (string|null);

                /** Acl principal */
                principal?: (string|null);

                /** Acl host */
                host?: (string|null);

                /** Acl operation */
                operation?: (string|null);

                /** Acl permission */
                permission?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Acl. */
            type $Shape = flotilla.metadata.Acl.$Properties;
        }

        /**
         * Properties of a QuotaEntityPart.
         * @deprecated Use flotilla.metadata.QuotaEntityPart.$Properties instead.
         */
        interface IQuotaEntityPart extends flotilla.metadata.QuotaEntityPart.$Properties {
        }

        /** Represents a QuotaEntityPart. */
        class QuotaEntityPart {

            /**
             * Constructs a new QuotaEntityPart.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.QuotaEntityPart.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** QuotaEntityPart type. */
            type: string;

            /** QuotaEntityPart name. */
            name: string;

            /** QuotaEntityPart isDefault. */
            isDefault: boolean;

            /**
             * Encodes the specified QuotaEntityPart message. Does not implicitly {@link flotilla.metadata.QuotaEntityPart.verify|verify} messages.
             * @param message QuotaEntityPart message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.QuotaEntityPart.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a QuotaEntityPart message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.QuotaEntityPart & flotilla.metadata.QuotaEntityPart.$Shape} QuotaEntityPart
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.QuotaEntityPart & flotilla.metadata.QuotaEntityPart.$Shape;
        }

        namespace QuotaEntityPart {

            /** Properties of a QuotaEntityPart. */
            interface $Properties {

                /** QuotaEntityPart type */
                type?: (string|null);

                /** QuotaEntityPart name */
                name?: (string|null);

                /** QuotaEntityPart isDefault */
                isDefault?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a QuotaEntityPart. */
            type $Shape = flotilla.metadata.QuotaEntityPart.$Properties;
        }

        /**
         * Properties of a QuotaValue.
         * @deprecated Use flotilla.metadata.QuotaValue.$Properties instead.
         */
        interface IQuotaValue extends flotilla.metadata.QuotaValue.$Properties {
        }

        /** Represents a QuotaValue. */
        class QuotaValue {

            /**
             * Constructs a new QuotaValue.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.QuotaValue.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** QuotaValue key. */
            key: string;

            /** QuotaValue value. */
            value: number;

            /**
             * Encodes the specified QuotaValue message. Does not implicitly {@link flotilla.metadata.QuotaValue.verify|verify} messages.
             * @param message QuotaValue message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.QuotaValue.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a QuotaValue message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.QuotaValue & flotilla.metadata.QuotaValue.$Shape} QuotaValue
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.QuotaValue & flotilla.metadata.QuotaValue.$Shape;
        }

        namespace QuotaValue {

            /** Properties of a QuotaValue. */
            interface $Properties {

                /** QuotaValue key */
                key?: (string|null);

                /** QuotaValue value */
                value?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a QuotaValue. */
            type $Shape = flotilla.metadata.QuotaValue.$Properties;
        }

        /**
         * Properties of a Quota.
         * @deprecated Use flotilla.metadata.Quota.$Properties instead.
         */
        interface IQuota extends flotilla.metadata.Quota.$Properties {
        }

        /** Represents a Quota. */
        class Quota {

            /**
             * Constructs a new Quota.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Quota.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Quota entity. */
            entity: flotilla.metadata.QuotaEntityPart.$Properties[];

            /** Quota values. */
            values: flotilla.metadata.QuotaValue.$Properties[];

            /**
             * Encodes the specified Quota message. Does not implicitly {@link flotilla.metadata.Quota.verify|verify} messages.
             * @param message Quota message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Quota.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Quota message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Quota & flotilla.metadata.Quota.$Shape} Quota
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Quota & flotilla.metadata.Quota.$Shape;
        }

        namespace Quota {

            /** Properties of a Quota. */
            interface $Properties {

                /** Quota entity */
                entity?: (flotilla.metadata.QuotaEntityPart.$Properties[]|null);

                /** Quota values */
                values?: (flotilla.metadata.QuotaValue.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Quota. */
            type $Shape = flotilla.metadata.Quota.$Properties;
        }

        /**
         * Properties of a PasswordHash.
         * @deprecated Use flotilla.metadata.PasswordHash.$Properties instead.
         */
        interface IPasswordHash extends flotilla.metadata.PasswordHash.$Properties {
        }

        /** Represents a PasswordHash. */
        class PasswordHash {

            /**
             * Constructs a new PasswordHash.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.PasswordHash.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PasswordHash algorithm. */
            algorithm: string;

            /** PasswordHash saltedHash. */
            saltedHash: string;

            /**
             * Encodes the specified PasswordHash message. Does not implicitly {@link flotilla.metadata.PasswordHash.verify|verify} messages.
             * @param message PasswordHash message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.PasswordHash.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PasswordHash message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.PasswordHash & flotilla.metadata.PasswordHash.$Shape} PasswordHash
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.PasswordHash & flotilla.metadata.PasswordHash.$Shape;
        }

        namespace PasswordHash {

            /** Properties of a PasswordHash. */
            interface $Properties {

                /** PasswordHash algorithm */
                algorithm?: (string|null);

                /** PasswordHash saltedHash */
                saltedHash?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PasswordHash. */
            type $Shape = flotilla.metadata.PasswordHash.$Properties;
        }

        /**
         * Properties of an Account.
         * @deprecated Use flotilla.metadata.Account.$Properties instead.
         */
        interface IAccount extends flotilla.metadata.Account.$Properties {
        }

        /** Represents an Account. */
        class Account {

            /**
             * Constructs a new Account.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Account.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Account tags. */
            tags: string[];

            /** Account passwordHash. */
            passwordHash?: (flotilla.metadata.PasswordHash.$Properties|null);

            /**
             * Encodes the specified Account message. Does not implicitly {@link flotilla.metadata.Account.verify|verify} messages.
             * @param message Account message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Account.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Account message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Account & flotilla.metadata.Account.$Shape} Account
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Account & flotilla.metadata.Account.$Shape;
        }

        namespace Account {

            /** Properties of an Account. */
            interface $Properties {

                /** Account tags */
                tags?: (string[]|null);

                /** Account passwordHash */
                passwordHash?: (flotilla.metadata.PasswordHash.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Account. */
            type $Shape = flotilla.metadata.Account.$Properties;
        }

        /**
         * Properties of an AccountSet.
         * @deprecated Use flotilla.metadata.AccountSet.$Properties instead.
         */
        interface IAccountSet extends flotilla.metadata.AccountSet.$Properties {
        }

        /** Represents an AccountSet. */
        class AccountSet {

            /**
             * Constructs a new AccountSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.AccountSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** AccountSet name. */
            name: string;

            /** AccountSet account. */
            account?: (flotilla.metadata.Account.$Properties|null);

            /**
             * Encodes the specified AccountSet message. Does not implicitly {@link flotilla.metadata.AccountSet.verify|verify} messages.
             * @param message AccountSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.AccountSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AccountSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.AccountSet & flotilla.metadata.AccountSet.$Shape} AccountSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.AccountSet & flotilla.metadata.AccountSet.$Shape;
        }

        namespace AccountSet {

            /** Properties of an AccountSet. */
            interface $Properties {

                /** AccountSet name */
                name?: (string|null);

                /** AccountSet account */
                account?: (flotilla.metadata.Account.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AccountSet. */
            type $Shape = flotilla.metadata.AccountSet.$Properties;
        }

        /**
         * Properties of a PermissionPatterns.
         * @deprecated Use flotilla.metadata.PermissionPatterns.$Properties instead.
         */
        interface IPermissionPatterns extends flotilla.metadata.PermissionPatterns.$Properties {
        }

        /** Represents a PermissionPatterns. */
        class PermissionPatterns {

            /**
             * Constructs a new PermissionPatterns.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.PermissionPatterns.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PermissionPatterns configure. */
            configure: string;

            /** PermissionPatterns write. */
            write: string;

            /** PermissionPatterns read. */
            read: string;

            /**
             * Encodes the specified PermissionPatterns message. Does not implicitly {@link flotilla.metadata.PermissionPatterns.verify|verify} messages.
             * @param message PermissionPatterns message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.PermissionPatterns.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PermissionPatterns message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.PermissionPatterns & flotilla.metadata.PermissionPatterns.$Shape} PermissionPatterns
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.PermissionPatterns & flotilla.metadata.PermissionPatterns.$Shape;
        }

        namespace PermissionPatterns {

            /** Properties of a PermissionPatterns. */
            interface $Properties {

                /** PermissionPatterns configure */
                configure?: (string|null);

                /** PermissionPatterns write */
                write?: (string|null);

                /** PermissionPatterns read */
                read?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PermissionPatterns. */
            type $Shape = flotilla.metadata.PermissionPatterns.$Properties;
        }

        /**
         * Properties of a PermissionSet.
         * @deprecated Use flotilla.metadata.PermissionSet.$Properties instead.
         */
        interface IPermissionSet extends flotilla.metadata.PermissionSet.$Properties {
        }

        /** Represents a PermissionSet. */
        class PermissionSet {

            /**
             * Constructs a new PermissionSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.PermissionSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PermissionSet user. */
            user: string;

            /** PermissionSet vhost. */
            vhost: string;

            /** PermissionSet patterns. */
            patterns?: (flotilla.metadata.PermissionPatterns.$Properties|null);

            /**
             * Encodes the specified PermissionSet message. Does not implicitly {@link flotilla.metadata.PermissionSet.verify|verify} messages.
             * @param message PermissionSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.PermissionSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PermissionSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.PermissionSet & flotilla.metadata.PermissionSet.$Shape} PermissionSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.PermissionSet & flotilla.metadata.PermissionSet.$Shape;
        }

        namespace PermissionSet {

            /** Properties of a PermissionSet. */
            interface $Properties {

                /** PermissionSet user */
                user?: (string|null);

                /** PermissionSet vhost */
                vhost?: (string|null);

                /** PermissionSet patterns */
                patterns?: (flotilla.metadata.PermissionPatterns.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PermissionSet. */
            type $Shape = flotilla.metadata.PermissionSet.$Properties;
        }

        /**
         * Properties of a SecurityRecord.
         * @deprecated Use flotilla.metadata.SecurityRecord.$Properties instead.
         */
        interface ISecurityRecord extends flotilla.metadata.SecurityRecord.$Properties {
        }

        /** Represents a SecurityRecord. */
        class SecurityRecord {

            /**
             * Constructs a new SecurityRecord.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SecurityRecord.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SecurityRecord userSet. */
            userSet?: (flotilla.metadata.User.$Properties|null);

            /** SecurityRecord userBootstrapped. */
            userBootstrapped?: (flotilla.metadata.User.$Properties|null);

            /** SecurityRecord aclAdded. */
            aclAdded?: (flotilla.metadata.Acl.$Properties|null);

            /** SecurityRecord aclRemoved. */
            aclRemoved?: (flotilla.metadata.Acl.$Properties|null);

            /** SecurityRecord quotaSet. */
            quotaSet?: (flotilla.metadata.Quota.$Properties|null);

            /** SecurityRecord accountSet. */
            accountSet?: (flotilla.metadata.AccountSet.$Properties|null);

            /** SecurityRecord permissionSet. */
            permissionSet?: (flotilla.metadata.PermissionSet.$Properties|null);

            /** SecurityRecord record. */
            record?: ("userSet"|"userBootstrapped"|"aclAdded"|"aclRemoved"|"quotaSet"|"accountSet"|"permissionSet");

            /**
             * Encodes the specified SecurityRecord message. Does not implicitly {@link flotilla.metadata.SecurityRecord.verify|verify} messages.
             * @param message SecurityRecord message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SecurityRecord.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SecurityRecord message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SecurityRecord & flotilla.metadata.SecurityRecord.$Shape} SecurityRecord
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SecurityRecord & flotilla.metadata.SecurityRecord.$Shape;
        }

        namespace SecurityRecord {

            /** Properties of a SecurityRecord. */
            interface $Properties {

                /** SecurityRecord userSet */
                userSet?: (flotilla.metadata.User.$Properties|null);

                /** SecurityRecord userBootstrapped */
                userBootstrapped?: (flotilla.metadata.User.$Properties|null);

                /** SecurityRecord aclAdded */
                aclAdded?: (flotilla.metadata.Acl.$Properties|null);

                /** SecurityRecord aclRemoved */
                aclRemoved?: (flotilla.metadata.Acl.$Properties|null);

                /** SecurityRecord quotaSet */
                quotaSet?: (flotilla.metadata.Quota.$Properties|null);

                /** SecurityRecord accountSet */
                accountSet?: (flotilla.metadata.AccountSet.$Properties|null);

                /** SecurityRecord permissionSet */
                permissionSet?: (flotilla.metadata.PermissionSet.$Properties|null);

                /** SecurityRecord record */
                record?: ("userSet"|"userBootstrapped"|"aclAdded"|"aclRemoved"|"quotaSet"|"accountSet"|"permissionSet");

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a SecurityRecord. */
            type $Shape = {
              userSet?: flotilla.metadata.User.$Shape|null;
              userBootstrapped?: flotilla.metadata.User.$Shape|null;
              aclAdded?: flotilla.metadata.Acl.$Shape|null;
              aclRemoved?: flotilla.metadata.Acl.$Shape|null;
              quotaSet?: flotilla.metadata.Quota.$Shape|null;
              accountSet?: flotilla.metadata.AccountSet.$Shape|null;
              permissionSet?: flotilla.metadata.PermissionSet.$Shape|null;
              $unknowns?: Uint8Array[];
            } & (
              ({ record?: undefined; userSet?: null; userBootstrapped?: null; aclAdded?: null; aclRemoved?: null; quotaSet?: null; accountSet?: null; permissionSet?: null }|{ record?: "userSet"; userSet: flotilla.metadata.User.$Shape; userBootstrapped?: null; aclAdded?: null; aclRemoved?: null; quotaSet?: null; accountSet?: null; permissionSet?: null }|{ record?: "userBootstrapped"; userSet?: null; userBootstrapped: flotilla.metadata.User.$Shape; aclAdded?: null; aclRemoved?: null; quotaSet?: null; accountSet?: null; permissionSet?: null }|{ record?: "aclAdded"; userSet?: null; userBootstrapped?: null; aclAdded: flotilla.metadata.Acl.$Shape; aclRemoved?: null; quotaSet?: null; accountSet?: null; permissionSet?: null }|{ record?: "aclRemoved"; userSet?: null; userBootstrapped?: null; aclAdded?: null; aclRemoved: flotilla.metadata.Acl.$Shape; quotaSet?: null; accountSet?: null; permissionSet?: null }|{ record?: "quotaSet"; userSet?: null; userBootstrapped?: null; aclAdded?: null; aclRemoved?: null; quotaSet: flotilla.metadata.Quota.$Shape; accountSet?: null; permissionSet?: null }|{ record?: "accountSet"; userSet?: null; userBootstrapped?: null; aclAdded?: null; aclRemoved?: null; quotaSet?: null; accountSet: flotilla.metadata.AccountSet.$Shape; permissionSet?: null }|{ record?: "permissionSet"; userSet?: null; userBootstrapped?: null; aclAdded?: null; aclRemoved?: null; quotaSet?: null; accountSet?: null; permissionSet: flotilla.metadata.PermissionSet.$Shape })
            );
        }

        /**
         * Properties of a SecurityState.
         * @deprecated Use flotilla.metadata.SecurityState.$Properties instead.
         */
        interface ISecurityState extends flotilla.metadata.SecurityState.$Properties {
        }

        /** Represents a SecurityState. */
        class SecurityState {

            /**
             * Constructs a new SecurityState.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SecurityState.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SecurityState records. */
            records: flotilla.metadata.SecurityRecord.$Properties[];

            /** SecurityState decoySeed. */
            decoySeed: string;

            /**
             * Encodes the specified SecurityState message. Does not implicitly {@link flotilla.metadata.SecurityState.verify|verify} messages.
             * @param message SecurityState message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SecurityState.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SecurityState message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SecurityState & flotilla.metadata.SecurityState.$Shape} SecurityState
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SecurityState & flotilla.metadata.SecurityState.$Shape;
        }

        namespace SecurityState {

            /** Properties of a SecurityState. */
            interface $Properties {

                /** SecurityState records */
                records?: (flotilla.metadata.SecurityRecord.$Properties[]|null);

                /** SecurityState decoySeed */
                decoySeed?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SecurityState. */
            type $Shape = {
              records?: flotilla.metadata.SecurityRecord.$Shape[]|null;
              decoySeed?: string|null;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of a NoOp.
         * @deprecated Use flotilla.metadata.NoOp.$Properties instead.
         */
        interface INoOp extends flotilla.metadata.NoOp.$Properties {
        }

        /** Represents a NoOp. */
        class NoOp {

            /**
             * Constructs a new NoOp.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.NoOp.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Encodes the specified NoOp message. Does not implicitly {@link flotilla.metadata.NoOp.verify|verify} messages.
             * @param message NoOp message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.NoOp.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NoOp message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.NoOp & flotilla.metadata.NoOp.$Shape} NoOp
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.NoOp & flotilla.metadata.NoOp.$Shape;
        }

        namespace NoOp {

            /** Properties of a NoOp. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NoOp. */
            type $Shape = flotilla.metadata.NoOp.$Properties;
        }

        /**
         * Properties of a RoutingName.
         * @deprecated Use flotilla.metadata.RoutingName.$Properties instead.
         */
        interface IRoutingName extends flotilla.metadata.RoutingName.$Properties {
        }

        /** Represents a RoutingName. */
        class RoutingName {

            /**
             * Constructs a new RoutingName.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.RoutingName.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RoutingName vhost. */
            vhost: string;

            /** RoutingName name. */
            name: string;

            /**
             * Encodes the specified RoutingName message. Does not implicitly {@link flotilla.metadata.RoutingName.verify|verify} messages.
             * @param message RoutingName message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.RoutingName.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RoutingName message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.RoutingName & flotilla.metadata.RoutingName.$Shape} RoutingName
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.RoutingName & flotilla.metadata.RoutingName.$Shape;
        }

        namespace RoutingName {

            /** Properties of a RoutingName. */
            interface $Properties {

                /** RoutingName vhost */
                vhost?: (string|null);

                /** RoutingName name */
                name?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RoutingName. */
            type $Shape = flotilla.metadata.RoutingName.$Properties;
        }

        /**
         * Properties of a Vhost.
         * @deprecated Use flotilla.metadata.Vhost.$Properties instead.
         */
        interface IVhost extends flotilla.metadata.Vhost.$Properties {
        }

        /** Represents a Vhost. */
        class Vhost {

            /**
             * Constructs a new Vhost.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Vhost.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Vhost vhost. */
            vhost: string;

            /** Vhost instance. */
            instance: string;

            /**
             * Encodes the specified Vhost message. Does not implicitly {@link flotilla.metadata.Vhost.verify|verify} messages.
             * @param message Vhost message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Vhost.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Vhost message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Vhost & flotilla.metadata.Vhost.$Shape} Vhost
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Vhost & flotilla.metadata.Vhost.$Shape;
        }

        namespace Vhost {

            /** Properties of a Vhost. */
            interface $Properties {

                /** Vhost vhost */
                vhost?: (string|null);

                /** Vhost instance */
                instance?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Vhost. */
            type $Shape = flotilla.metadata.Vhost.$Properties;
        }

        /**
         * Properties of a RoutingPolicy.
         * @deprecated Use flotilla.metadata.RoutingPolicy.$Properties instead.
         */
        interface IRoutingPolicy extends flotilla.metadata.RoutingPolicy.$Properties {
        }

        /** Represents a RoutingPolicy. */
        class RoutingPolicy {

            /**
             * Constructs a new RoutingPolicy.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.RoutingPolicy.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RoutingPolicy vhost. */
            vhost: string;

            /** RoutingPolicy name. */
            name: string;

            /** RoutingPolicy pattern. */
            pattern: string;

            /** RoutingPolicy applyTo. */
            applyTo: string;

            /** RoutingPolicy priority. */
            priority: number;

            /** RoutingPolicy definitionJson. */
            definitionJson: string;

            /**
             * Encodes the specified RoutingPolicy message. Does not implicitly {@link flotilla.metadata.RoutingPolicy.verify|verify} messages.
             * @param message RoutingPolicy message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.RoutingPolicy.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RoutingPolicy message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.RoutingPolicy & flotilla.metadata.RoutingPolicy.$Shape} RoutingPolicy
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.RoutingPolicy & flotilla.metadata.RoutingPolicy.$Shape;
        }

        namespace RoutingPolicy {

            /** Properties of a RoutingPolicy. */
            interface $Properties {

                /** RoutingPolicy vhost */
                vhost?: (string|null);

                /** RoutingPolicy name */
                name?: (string|null);

                /** RoutingPolicy pattern */
                pattern?: (string|null);

                /** RoutingPolicy applyTo */
                applyTo?: (string|null);

                /** RoutingPolicy priority */
                priority?: (number|null);

                /** RoutingPolicy definitionJson */
                definitionJson?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RoutingPolicy. */
            type $Shape = flotilla.metadata.RoutingPolicy.$Properties;
        }

        /**
         * Properties of an Exchange.
         * @deprecated Use flotilla.metadata.Exchange.$Properties instead.
         */
        interface IExchange extends flotilla.metadata.Exchange.$Properties {
        }

        /** Represents an Exchange. */
        class Exchange {

            /**
             * Constructs a new Exchange.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Exchange.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Exchange vhost. */
            vhost: string;

            /** Exchange name. */
            name: string;

            /** Exchange type. */
            type: string;

            /** Exchange durable. */
            durable: boolean;

            /** Exchange autoDelete. */
            autoDelete: boolean;

            /** Exchange internal. */
            internal: boolean;

            /** Exchange argumentsJson. */
            argumentsJson: string;

            /** Exchange instance. */
            instance: string;

            /**
             * Encodes the specified Exchange message. Does not implicitly {@link flotilla.metadata.Exchange.verify|verify} messages.
             * @param message Exchange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Exchange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Exchange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Exchange & flotilla.metadata.Exchange.$Shape} Exchange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Exchange & flotilla.metadata.Exchange.$Shape;
        }

        namespace Exchange {

            /** Properties of an Exchange. */
            interface $Properties {

                /** Exchange vhost */
                vhost?: (string|null);

                /** Exchange name */
                name?: (string|null);

                /** Exchange type */
                type?: (string|null);

                /** Exchange durable */
                durable?: (boolean|null);

                /** Exchange autoDelete */
                autoDelete?: (boolean|null);

                /** Exchange internal */
                internal?: (boolean|null);

                /** Exchange argumentsJson */
                argumentsJson?: (string|null);

                /** Exchange instance */
                instance?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Exchange. */
            type $Shape = flotilla.metadata.Exchange.$Properties;
        }

        /**
         * Properties of a QueueHome.
         * @deprecated Use flotilla.metadata.QueueHome.$Properties instead.
         */
        interface IQueueHome extends flotilla.metadata.QueueHome.$Properties {
        }

        /** Represents a QueueHome. */
        class QueueHome {

            /**
             * Constructs a new QueueHome.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.QueueHome.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** QueueHome node. */
            node: number;

            /** QueueHome incarnation. */
            incarnation: string;

            /** QueueHome id. */
            id: number;

            /**
             * Encodes the specified QueueHome message. Does not implicitly {@link flotilla.metadata.QueueHome.verify|verify} messages.
             * @param message QueueHome message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.QueueHome.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a QueueHome message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.QueueHome & flotilla.metadata.QueueHome.$Shape} QueueHome
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.QueueHome & flotilla.metadata.QueueHome.$Shape;
        }

        namespace QueueHome {

            /** Properties of a QueueHome. */
            interface $Properties {

                /** QueueHome node */
                node?: (number|null);

                /** QueueHome incarnation */
                incarnation?: (string|null);

                /** QueueHome id */
                id?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a QueueHome. */
            type $Shape = flotilla.metadata.QueueHome.$Properties;
        }

        /**
         * Properties of a DeclaredQueue.
         * @deprecated Use flotilla.metadata.DeclaredQueue.$Properties instead.
         */
        interface IDeclaredQueue extends flotilla.metadata.DeclaredQueue.$Properties {
        }

        /** Represents a DeclaredQueue. */
        class DeclaredQueue {

            /**
             * Constructs a new DeclaredQueue.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.DeclaredQueue.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** DeclaredQueue vhost. */
            vhost: string;

            /** DeclaredQueue name. */
            name: string;

            /** DeclaredQueue topic. */
            topic: string;

            /** DeclaredQueue durable. */
            durable: boolean;

            /** DeclaredQueue autoDelete. */
            autoDelete: boolean;

            /** DeclaredQueue argumentsJson. */
            argumentsJson: string;

            /** DeclaredQueue configs. */
            configs: flotilla.metadata.Config.$Properties[];

            /** DeclaredQueue home. */
            home?: (flotilla.metadata.QueueHome.$Properties|null);

            /**
             * Encodes the specified DeclaredQueue message. Does not implicitly {@link flotilla.metadata.DeclaredQueue.verify|verify} messages.
             * @param message DeclaredQueue message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.DeclaredQueue.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DeclaredQueue message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.DeclaredQueue & flotilla.metadata.DeclaredQueue.$Shape} DeclaredQueue
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.DeclaredQueue & flotilla.metadata.DeclaredQueue.$Shape;
        }

        namespace DeclaredQueue {

            /** Properties of a DeclaredQueue. */
            interface $Properties {

                /** DeclaredQueue vhost */
                vhost?: (string|null);

                /** DeclaredQueue name */
                name?: (string|null);

                /** DeclaredQueue topic */
                topic?: (string|null);

                /** DeclaredQueue durable */
                durable?: (boolean|null);

                /** DeclaredQueue autoDelete */
                autoDelete?: (boolean|null);

                /** DeclaredQueue argumentsJson */
                argumentsJson?: (string|null);

                /** DeclaredQueue configs */
                configs?: (flotilla.metadata.Config.$Properties[]|null);

                /** DeclaredQueue home */
                home?: (flotilla.metadata.QueueHome.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DeclaredQueue. */
            type $Shape = flotilla.metadata.DeclaredQueue.$Properties;
        }

        /**
         * Properties of a Binding.
         * @deprecated Use flotilla.metadata.Binding.$Properties instead.
         */
        interface IBinding extends flotilla.metadata.Binding.$Properties {
        }

        /** Represents a Binding. */
        class Binding {

            /**
             * Constructs a new Binding.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Binding.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Binding vhost. */
            vhost: string;

            /** Binding source. */
            source: string;

            /** Binding destination. */
            destination: string;

            /** Binding topic. */
            topic: string;

            /** Binding routingKey. */
            routingKey: string;

            /** Binding argumentsJson. */
            argumentsJson: string;

            /**
             * Encodes the specified Binding message. Does not implicitly {@link flotilla.metadata.Binding.verify|verify} messages.
             * @param message Binding message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Binding.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Binding message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Binding & flotilla.metadata.Binding.$Shape} Binding
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Binding & flotilla.metadata.Binding.$Shape;
        }

        namespace Binding {

            /** Properties of a Binding. */
            interface $Properties {

                /** Binding vhost */
                vhost?: (string|null);

                /** Binding source */
                source?: (string|null);

                /** Binding destination */
                destination?: (string|null);

                /** Binding topic */
                topic?: (string|null);

                /** Binding routingKey */
                routingKey?: (string|null);

                /** Binding argumentsJson */
                argumentsJson?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Binding. */
            type $Shape = flotilla.metadata.Binding.$Properties;
        }

        /**
         * Properties of a RoutingParameter.
         * @deprecated Use flotilla.metadata.RoutingParameter.$Properties instead.
         */
        interface IRoutingParameter extends flotilla.metadata.RoutingParameter.$Properties {
        }

        /** Represents a RoutingParameter. */
        class RoutingParameter {

            /**
             * Constructs a new RoutingParameter.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.RoutingParameter.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RoutingParameter component. */
            component: string;

            /** RoutingParameter owner. */
            owner: string;

            /** RoutingParameter name. */
            name: string;

            /** RoutingParameter valueJson. */
            valueJson: string;

            /**
             * Encodes the specified RoutingParameter message. Does not implicitly {@link flotilla.metadata.RoutingParameter.verify|verify} messages.
             * @param message RoutingParameter message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.RoutingParameter.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RoutingParameter message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.RoutingParameter & flotilla.metadata.RoutingParameter.$Shape} RoutingParameter
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.RoutingParameter & flotilla.metadata.RoutingParameter.$Shape;
        }

        namespace RoutingParameter {

            /** Properties of a RoutingParameter. */
            interface $Properties {

                /** RoutingParameter component */
                component?: (string|null);

                /** RoutingParameter owner */
                owner?: (string|null);

                /** RoutingParameter name */
                name?: (string|null);

                /** RoutingParameter valueJson */
                valueJson?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RoutingParameter. */
            type $Shape = flotilla.metadata.RoutingParameter.$Properties;
        }

        /**
         * Properties of a RoutingChange.
         * @deprecated Use flotilla.metadata.RoutingChange.$Properties instead.
         */
        interface IRoutingChange extends flotilla.metadata.RoutingChange.$Properties {
        }

        /** Represents a RoutingChange. */
        class RoutingChange {

            /**
             * Constructs a new RoutingChange.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.RoutingChange.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RoutingChange createVhost. */
            createVhost?: (flotilla.metadata.Vhost.$Properties|null);

            /** RoutingChange deleteVhost. */
            deleteVhost?: (flotilla.metadata.RoutingName.$Properties|null);

            /** RoutingChange setPolicy. */
            setPolicy?: (flotilla.metadata.RoutingPolicy.$Properties|null);

            /** RoutingChange deletePolicy. */
            deletePolicy?: (flotilla.metadata.RoutingName.$Properties|null);

            /** RoutingChange declareExchange. */
            declareExchange?: (flotilla.metadata.Exchange.$Properties|null);

            /** RoutingChange deleteExchange. */
            deleteExchange?: (flotilla.metadata.RoutingName.$Properties|null);

            /** RoutingChange declareQueue. */
            declareQueue?: (flotilla.metadata.DeclaredQueue.$Properties|null);

            /** RoutingChange deleteQueue. */
            deleteQueue?: (flotilla.metadata.RoutingName.$Properties|null);

            /** RoutingChange bind. */
            bind?: (flotilla.metadata.Binding.$Properties|null);

            /** RoutingChange unbind. */
            unbind?: (flotilla.metadata.Binding.$Properties|null);

            /** RoutingChange setParameter. */
            setParameter?: (flotilla.metadata.RoutingParameter.$Properties|null);

            /** RoutingChange deleteParameter. */
            deleteParameter?: (flotilla.metadata.RoutingParameter.$Properties|null);

            /** RoutingChange setOperatorPolicy. */
            setOperatorPolicy?: (flotilla.metadata.RoutingPolicy.$Properties|null);

            /** RoutingChange deleteOperatorPolicy. */
            deleteOperatorPolicy?: (flotilla.metadata.RoutingName.$Properties|null);

            /** RoutingChange change. */
            change?: ("createVhost"|"deleteVhost"|"setPolicy"|"deletePolicy"|"declareExchange"|"deleteExchange"|"declareQueue"|"deleteQueue"|"bind"|"unbind"|"setParameter"|"deleteParameter"|"setOperatorPolicy"|"deleteOperatorPolicy");

            /**
             * Encodes the specified RoutingChange message. Does not implicitly {@link flotilla.metadata.RoutingChange.verify|verify} messages.
             * @param message RoutingChange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.RoutingChange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RoutingChange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.RoutingChange & flotilla.metadata.RoutingChange.$Shape} RoutingChange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.RoutingChange & flotilla.metadata.RoutingChange.$Shape;
        }

        namespace RoutingChange {

            /** Properties of a RoutingChange. */
            interface $Properties {

                /** RoutingChange createVhost */
                createVhost?: (flotilla.metadata.Vhost.$Properties|null);

                /** RoutingChange deleteVhost */
                deleteVhost?: (flotilla.metadata.RoutingName.$Properties|null);

                /** RoutingChange setPolicy */
                setPolicy?: (flotilla.metadata.RoutingPolicy.$Properties|null);

                /** RoutingChange deletePolicy */
                deletePolicy?: (flotilla.metadata.RoutingName.$Properties|null);

                /** RoutingChange declareExchange */
                declareExchange?: (flotilla.metadata.Exchange.$Properties|null);

                /** RoutingChange deleteExchange */
                deleteExchange?: (flotilla.metadata.RoutingName.$Properties|null);

                /** RoutingChange declareQueue */
                declareQueue?: (flotilla.metadata.DeclaredQueue.$Properties|null);

                /** RoutingChange deleteQueue */
                deleteQueue?: (flotilla.metadata.RoutingName.$Properties|null);

                /** RoutingChange bind */
                bind?: (flotilla.metadata.Binding.$Properties|null);

                /** RoutingChange unbind */
                unbind?: (flotilla.metadata.Binding.$Properties|null);

                /** RoutingChange setParameter */
                setParameter?: (flotilla.metadata.RoutingParameter.$Properties|null);

                /** RoutingChange deleteParameter */
                deleteParameter?: (flotilla.metadata.RoutingParameter.$Properties|null);

                /** RoutingChange setOperatorPolicy */
                setOperatorPolicy?: (flotilla.metadata.RoutingPolicy.$Properties|null);

                /** RoutingChange deleteOperatorPolicy */
                deleteOperatorPolicy?: (flotilla.metadata.RoutingName.$Properties|null);

                /** RoutingChange change */
                change?: ("createVhost"|"deleteVhost"|"setPolicy"|"deletePolicy"|"declareExchange"|"deleteExchange"|"declareQueue"|"deleteQueue"|"bind"|"unbind"|"setParameter"|"deleteParameter"|"setOperatorPolicy"|"deleteOperatorPolicy");

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a RoutingChange. */
            type $Shape = {
              createVhost?: flotilla.metadata.Vhost.$Shape|null;
              deleteVhost?: flotilla.metadata.RoutingName.$Shape|null;
              setPolicy?: flotilla.metadata.RoutingPolicy.$Shape|null;
              deletePolicy?: flotilla.metadata.RoutingName.$Shape|null;
              declareExchange?: flotilla.metadata.Exchange.$Shape|null;
              deleteExchange?: flotilla.metadata.RoutingName.$Shape|null;
              declareQueue?: flotilla.metadata.DeclaredQueue.$Shape|null;
              deleteQueue?: flotilla.metadata.RoutingName.$Shape|null;
              bind?: flotilla.metadata.Binding.$Shape|null;
              unbind?: flotilla.metadata.Binding.$Shape|null;
              setParameter?: flotilla.metadata.RoutingParameter.$Shape|null;
              deleteParameter?: flotilla.metadata.RoutingParameter.$Shape|null;
              setOperatorPolicy?: flotilla.metadata.RoutingPolicy.$Shape|null;
              deleteOperatorPolicy?: flotilla.metadata.RoutingName.$Shape|null;
              $unknowns?: Uint8Array[];
            } & (
              ({ change?: undefined; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "createVhost"; createVhost: flotilla.metadata.Vhost.$Shape; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "deleteVhost"; createVhost?: null; deleteVhost: flotilla.metadata.RoutingName.$Shape; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "setPolicy"; createVhost?: null; deleteVhost?: null; setPolicy: flotilla.metadata.RoutingPolicy.$Shape; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "deletePolicy"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy: flotilla.metadata.RoutingName.$Shape; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "declareExchange"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange: flotilla.metadata.Exchange.$Shape; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "deleteExchange"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange: flotilla.metadata.RoutingName.$Shape; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "declareQueue"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue: flotilla.metadata.DeclaredQueue.$Shape; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "deleteQueue"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue: flotilla.metadata.RoutingName.$Shape; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "bind"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind: flotilla.metadata.Binding.$Shape; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "unbind"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind: flotilla.metadata.Binding.$Shape; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "setParameter"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter: flotilla.metadata.RoutingParameter.$Shape; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "deleteParameter"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter: flotilla.metadata.RoutingParameter.$Shape; setOperatorPolicy?: null; deleteOperatorPolicy?: null }|{ change?: "setOperatorPolicy"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy: flotilla.metadata.RoutingPolicy.$Shape; deleteOperatorPolicy?: null }|{ change?: "deleteOperatorPolicy"; createVhost?: null; deleteVhost?: null; setPolicy?: null; deletePolicy?: null; declareExchange?: null; deleteExchange?: null; declareQueue?: null; deleteQueue?: null; bind?: null; unbind?: null; setParameter?: null; deleteParameter?: null; setOperatorPolicy?: null; deleteOperatorPolicy: flotilla.metadata.RoutingName.$Shape })
            );
        }

        /**
         * Properties of a RoutingState.
         * @deprecated Use flotilla.metadata.RoutingState.$Properties instead.
         */
        interface IRoutingState extends flotilla.metadata.RoutingState.$Properties {
        }

        /** Represents a RoutingState. */
        class RoutingState {

            /**
             * Constructs a new RoutingState.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.RoutingState.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RoutingState version. */
            version: number;

            /** RoutingState changes. */
            changes: flotilla.metadata.RoutingChange.$Properties[];

            /**
             * Encodes the specified RoutingState message. Does not implicitly {@link flotilla.metadata.RoutingState.verify|verify} messages.
             * @param message RoutingState message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.RoutingState.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RoutingState message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.RoutingState & flotilla.metadata.RoutingState.$Shape} RoutingState
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.RoutingState & flotilla.metadata.RoutingState.$Shape;
        }

        namespace RoutingState {

            /** Properties of a RoutingState. */
            interface $Properties {

                /** RoutingState version */
                version?: (number|null);

                /** RoutingState changes */
                changes?: (flotilla.metadata.RoutingChange.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RoutingState. */
            type $Shape = {
              version?: number|null;
              changes?: flotilla.metadata.RoutingChange.$Shape[]|null;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of a Subscription.
         * @deprecated Use flotilla.metadata.Subscription.$Properties instead.
         */
        interface ISubscription extends flotilla.metadata.Subscription.$Properties {
        }

        /** Represents a Subscription. */
        class Subscription {

            /**
             * Constructs a new Subscription.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Subscription.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Subscription generation. */
            generation: number;

            /** Subscription partitions. */
            partitions: number;

            /** Subscription start. */
            start: number;

            /** Subscription configs. */
            configs: flotilla.metadata.Config.$Properties[];

            /**
             * Encodes the specified Subscription message. Does not implicitly {@link flotilla.metadata.Subscription.verify|verify} messages.
             * @param message Subscription message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Subscription.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Subscription message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Subscription & flotilla.metadata.Subscription.$Shape} Subscription
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Subscription & flotilla.metadata.Subscription.$Shape;
        }

        namespace Subscription {

            /** Properties of a Subscription. */
            interface $Properties {

                /** Subscription generation */
                generation?: (number|null);

                /** Subscription partitions */
                partitions?: (number|null);

                /** Subscription start */
                start?: (number|null);

                /** Subscription configs */
                configs?: (flotilla.metadata.Config.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Subscription. */
            type $Shape = flotilla.metadata.Subscription.$Properties;
        }

        /**
         * Properties of a SubscriptionSet.
         * @deprecated Use flotilla.metadata.SubscriptionSet.$Properties instead.
         */
        interface ISubscriptionSet extends flotilla.metadata.SubscriptionSet.$Properties {
        }

        /** Represents a SubscriptionSet. */
        class SubscriptionSet {

            /**
             * Constructs a new SubscriptionSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SubscriptionSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SubscriptionSet topicId. */
            topicId: string;

            /** SubscriptionSet group. */
            group: string;

            /** SubscriptionSet subscription. */
            subscription?: (flotilla.metadata.Subscription.$Properties|null);

            /**
             * Encodes the specified SubscriptionSet message. Does not implicitly {@link flotilla.metadata.SubscriptionSet.verify|verify} messages.
             * @param message SubscriptionSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SubscriptionSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SubscriptionSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SubscriptionSet & flotilla.metadata.SubscriptionSet.$Shape} SubscriptionSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SubscriptionSet & flotilla.metadata.SubscriptionSet.$Shape;
        }

        namespace SubscriptionSet {

            /** Properties of a SubscriptionSet. */
            interface $Properties {

                /** SubscriptionSet topicId */
                topicId?: (string|null);

                /** SubscriptionSet group */
                group?: (string|null);

                /** SubscriptionSet subscription */
                subscription?: (flotilla.metadata.Subscription.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SubscriptionSet. */
            type $Shape = flotilla.metadata.SubscriptionSet.$Properties;
        }

        /**
         * Properties of a Subscriptions.
         * @deprecated Use flotilla.metadata.Subscriptions.$Properties instead.
         */
        interface ISubscriptions extends flotilla.metadata.Subscriptions.$Properties {
        }

        /** Represents a Subscriptions. */
        class Subscriptions {

            /**
             * Constructs a new Subscriptions.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Subscriptions.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Subscriptions version. */
            version: number;

            /** Subscriptions entries. */
            entries: flotilla.metadata.SubscriptionSet.$Properties[];

            /**
             * Encodes the specified Subscriptions message. Does not implicitly {@link flotilla.metadata.Subscriptions.verify|verify} messages.
             * @param message Subscriptions message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Subscriptions.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Subscriptions message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Subscriptions & flotilla.metadata.Subscriptions.$Shape} Subscriptions
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Subscriptions & flotilla.metadata.Subscriptions.$Shape;
        }

        namespace Subscriptions {

            /** Properties of a Subscriptions. */
            interface $Properties {

                /** Subscriptions version */
                version?: (number|null);

                /** Subscriptions entries */
                entries?: (flotilla.metadata.SubscriptionSet.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Subscriptions. */
            type $Shape = flotilla.metadata.Subscriptions.$Properties;
        }

        /**
         * Properties of a BackupHold.
         * @deprecated Use flotilla.metadata.BackupHold.$Properties instead.
         */
        interface IBackupHold extends flotilla.metadata.BackupHold.$Properties {
        }

        /** Represents a BackupHold. */
        class BackupHold {

            /**
             * Constructs a new BackupHold.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.BackupHold.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** BackupHold id. */
            id: string;

            /** BackupHold holdMs. */
            holdMs: number;

            /** BackupHold renewals. */
            renewals: number;

            /** BackupHold liftedBecause. */
            liftedBecause: string;

            /**
             * Encodes the specified BackupHold message. Does not implicitly {@link flotilla.metadata.BackupHold.verify|verify} messages.
             * @param message BackupHold message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.BackupHold.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BackupHold message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.BackupHold & flotilla.metadata.BackupHold.$Shape} BackupHold
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.BackupHold & flotilla.metadata.BackupHold.$Shape;
        }

        namespace BackupHold {

            /** Properties of a BackupHold. */
            interface $Properties {

                /** BackupHold id */
                id?: (string|null);

                /** BackupHold holdMs */
                holdMs?: (number|null);

                /** BackupHold renewals */
                renewals?: (number|null);

                /** BackupHold liftedBecause */
                liftedBecause?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BackupHold. */
            type $Shape = flotilla.metadata.BackupHold.$Properties;
        }

        /**
         * Properties of a Backups.
         * @deprecated Use flotilla.metadata.Backups.$Properties instead.
         */
        interface IBackups extends flotilla.metadata.Backups.$Properties {
        }

        /** Represents a Backups. */
        class Backups {

            /**
             * Constructs a new Backups.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Backups.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Backups holds. */
            holds: flotilla.metadata.BackupHold.$Properties[];

            /** Backups lastCompleted. */
            lastCompleted: number;

            /**
             * Encodes the specified Backups message. Does not implicitly {@link flotilla.metadata.Backups.verify|verify} messages.
             * @param message Backups message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Backups.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Backups message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Backups & flotilla.metadata.Backups.$Shape} Backups
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Backups & flotilla.metadata.Backups.$Shape;
        }

        namespace Backups {

            /** Properties of a Backups. */
            interface $Properties {

                /** Backups holds */
                holds?: (flotilla.metadata.BackupHold.$Properties[]|null);

                /** Backups lastCompleted */
                lastCompleted?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Backups. */
            type $Shape = flotilla.metadata.Backups.$Properties;
        }

        /**
         * Properties of an OffsetSpan.
         * @deprecated Use flotilla.metadata.OffsetSpan.$Properties instead.
         */
        interface IOffsetSpan extends flotilla.metadata.OffsetSpan.$Properties {
        }

        /** Represents an OffsetSpan. */
        class OffsetSpan {

            /**
             * Constructs a new OffsetSpan.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.OffsetSpan.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** OffsetSpan firstOffset. */
            firstOffset: number;

            /** OffsetSpan endOffset. */
            endOffset: number;

            /**
             * Encodes the specified OffsetSpan message. Does not implicitly {@link flotilla.metadata.OffsetSpan.verify|verify} messages.
             * @param message OffsetSpan message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.OffsetSpan.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OffsetSpan message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.OffsetSpan & flotilla.metadata.OffsetSpan.$Shape} OffsetSpan
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.OffsetSpan & flotilla.metadata.OffsetSpan.$Shape;
        }

        namespace OffsetSpan {

            /** Properties of an OffsetSpan. */
            interface $Properties {

                /** OffsetSpan firstOffset */
                firstOffset?: (number|null);

                /** OffsetSpan endOffset */
                endOffset?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an OffsetSpan. */
            type $Shape = flotilla.metadata.OffsetSpan.$Properties;
        }

        /**
         * Properties of a RescuedPartition.
         * @deprecated Use flotilla.metadata.RescuedPartition.$Properties instead.
         */
        interface IRescuedPartition extends flotilla.metadata.RescuedPartition.$Properties {
        }

        /** Represents a RescuedPartition. */
        class RescuedPartition {

            /**
             * Constructs a new RescuedPartition.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.RescuedPartition.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RescuedPartition topic. */
            topic: string;

            /** RescuedPartition topicId. */
            topicId: string;

            /** RescuedPartition partition. */
            partition: number;

            /** RescuedPartition hasBest. */
            hasBest: boolean;

            /** RescuedPartition best. */
            best: number;

            /** RescuedPartition logEnd. */
            logEnd: number;

            /** RescuedPartition mayLoseTail. */
            mayLoseTail: boolean;

            /** RescuedPartition damaged. */
            damaged: flotilla.metadata.OffsetSpan.$Properties[];

            /** RescuedPartition term. */
            term: number;

            /** RescuedPartition needsElection. */
            needsElection: boolean;

            /** RescuedPartition needsRepair. */
            needsRepair: boolean;

            /** RescuedPartition tieredEnd. */
            tieredEnd: number;

            /**
             * Encodes the specified RescuedPartition message. Does not implicitly {@link flotilla.metadata.RescuedPartition.verify|verify} messages.
             * @param message RescuedPartition message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.RescuedPartition.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RescuedPartition message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.RescuedPartition & flotilla.metadata.RescuedPartition.$Shape} RescuedPartition
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.RescuedPartition & flotilla.metadata.RescuedPartition.$Shape;
        }

        namespace RescuedPartition {

            /** Properties of a RescuedPartition. */
            interface $Properties {

                /** RescuedPartition topic */
                topic?: (string|null);

                /** RescuedPartition topicId */
                topicId?: (string|null);

                /** RescuedPartition partition */
                partition?: (number|null);

                /** RescuedPartition hasBest */
                hasBest?: (boolean|null);

                /** RescuedPartition best */
                best?: (number|null);

                /** RescuedPartition logEnd */
                logEnd?: (number|null);

                /** RescuedPartition mayLoseTail */
                mayLoseTail?: (boolean|null);

                /** RescuedPartition damaged */
                damaged?: (flotilla.metadata.OffsetSpan.$Properties[]|null);

                /** RescuedPartition term */
                term?: (number|null);

                /** RescuedPartition needsElection */
                needsElection?: (boolean|null);

                /** RescuedPartition needsRepair */
                needsRepair?: (boolean|null);

                /** RescuedPartition tieredEnd */
                tieredEnd?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RescuedPartition. */
            type $Shape = flotilla.metadata.RescuedPartition.$Properties;
        }

        /**
         * Properties of a Rescue.
         * @deprecated Use flotilla.metadata.Rescue.$Properties instead.
         */
        interface IRescue extends flotilla.metadata.Rescue.$Properties {
        }

        /** Represents a Rescue. */
        class Rescue {

            /**
             * Constructs a new Rescue.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Rescue.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Rescue number. */
            number: number;

            /** Rescue known. */
            known: number[];

            /** Rescue lost. */
            lost: number[];

            /** Rescue awaited. */
            awaited: number[];

            /** Rescue vacant. */
            vacant: number[];

            /** Rescue retiring. */
            retiring: number[];

            /** Rescue partitions. */
            partitions: flotilla.metadata.RescuedPartition.$Properties[];

            /** Rescue directories. */
            directories: flotilla.metadata.Voter.$Properties[];

            /**
             * Encodes the specified Rescue message. Does not implicitly {@link flotilla.metadata.Rescue.verify|verify} messages.
             * @param message Rescue message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Rescue.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Rescue message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Rescue & flotilla.metadata.Rescue.$Shape} Rescue
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Rescue & flotilla.metadata.Rescue.$Shape;
        }

        namespace Rescue {

            /** Properties of a Rescue. */
            interface $Properties {

                /** Rescue number */
                number?: (number|null);

                /** Rescue known */
                known?: (number[]|null);

                /** Rescue lost */
                lost?: (number[]|null);

                /** Rescue awaited */
                awaited?: (number[]|null);

                /** Rescue vacant */
                vacant?: (number[]|null);

                /** Rescue retiring */
                retiring?: (number[]|null);

                /** Rescue partitions */
                partitions?: (flotilla.metadata.RescuedPartition.$Properties[]|null);

                /** Rescue directories */
                directories?: (flotilla.metadata.Voter.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Rescue. */
            type $Shape = flotilla.metadata.Rescue.$Properties;
        }

        /**
         * Properties of a ForcedQuorum.
         * @deprecated Use flotilla.metadata.ForcedQuorum.$Properties instead.
         */
        interface IForcedQuorum extends flotilla.metadata.ForcedQuorum.$Properties {
        }

        /** Represents a ForcedQuorum. */
        class ForcedQuorum {

            /**
             * Constructs a new ForcedQuorum.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ForcedQuorum.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ForcedQuorum end. */
            end: number;

            /** ForcedQuorum term. */
            term: number;

            /** ForcedQuorum newTerm. */
            newTerm: number;

            /**
             * Encodes the specified ForcedQuorum message. Does not implicitly {@link flotilla.metadata.ForcedQuorum.verify|verify} messages.
             * @param message ForcedQuorum message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ForcedQuorum.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ForcedQuorum message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ForcedQuorum & flotilla.metadata.ForcedQuorum.$Shape} ForcedQuorum
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ForcedQuorum & flotilla.metadata.ForcedQuorum.$Shape;
        }

        namespace ForcedQuorum {

            /** Properties of a ForcedQuorum. */
            interface $Properties {

                /** ForcedQuorum end */
                end?: (number|null);

                /** ForcedQuorum term */
                term?: (number|null);

                /** ForcedQuorum newTerm */
                newTerm?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ForcedQuorum. */
            type $Shape = flotilla.metadata.ForcedQuorum.$Properties;
        }

        /**
         * Properties of a MirrorSasl.
         * @deprecated Use flotilla.metadata.MirrorSasl.$Properties instead.
         */
        interface IMirrorSasl extends flotilla.metadata.MirrorSasl.$Properties {
        }

        /** Represents a MirrorSasl. */
        class MirrorSasl {

            /**
             * Constructs a new MirrorSasl.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.MirrorSasl.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MirrorSasl mechanism. */
            mechanism: string;

            /** MirrorSasl user. */
            user: string;

            /** MirrorSasl password. */
            password: string;

            /**
             * Encodes the specified MirrorSasl message. Does not implicitly {@link flotilla.metadata.MirrorSasl.verify|verify} messages.
             * @param message MirrorSasl message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.MirrorSasl.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MirrorSasl message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.MirrorSasl & flotilla.metadata.MirrorSasl.$Shape} MirrorSasl
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.MirrorSasl & flotilla.metadata.MirrorSasl.$Shape;
        }

        namespace MirrorSasl {

            /** Properties of a MirrorSasl. */
            interface $Properties {

                /** MirrorSasl mechanism */
                mechanism?: (string|null);

                /** MirrorSasl user */
                user?: (string|null);

                /** MirrorSasl password */
                password?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MirrorSasl. */
            type $Shape = flotilla.metadata.MirrorSasl.$Properties;
        }

        /**
         * Properties of a MirrorTls.
         * @deprecated Use flotilla.metadata.MirrorTls.$Properties instead.
         */
        interface IMirrorTls extends flotilla.metadata.MirrorTls.$Properties {
        }

        /** Represents a MirrorTls. */
        class MirrorTls {

            /**
             * Constructs a new MirrorTls.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.MirrorTls.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MirrorTls ca. */
            ca: string;

            /** MirrorTls cert. */
            cert: string;

            /** MirrorTls privateKey. */
            privateKey: string;

            /**
             * Encodes the specified MirrorTls message. Does not implicitly {@link flotilla.metadata.MirrorTls.verify|verify} messages.
             * @param message MirrorTls message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.MirrorTls.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MirrorTls message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.MirrorTls & flotilla.metadata.MirrorTls.$Shape} MirrorTls
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.MirrorTls & flotilla.metadata.MirrorTls.$Shape;
        }

        namespace MirrorTls {

            /** Properties of a MirrorTls. */
            interface $Properties {

                /** MirrorTls ca */
                ca?: (string|null);

                /** MirrorTls cert */
                cert?: (string|null);

                /** MirrorTls privateKey */
                privateKey?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MirrorTls. */
            type $Shape = flotilla.metadata.MirrorTls.$Properties;
        }

        /**
         * Properties of a MirrorHeader.
         * @deprecated Use flotilla.metadata.MirrorHeader.$Properties instead.
         */
        interface IMirrorHeader extends flotilla.metadata.MirrorHeader.$Properties {
        }

        /** Represents a MirrorHeader. */
        class MirrorHeader {

            /**
             * Constructs a new MirrorHeader.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.MirrorHeader.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MirrorHeader version. */
            version: number;

            /** MirrorHeader phase. */
            phase: number;

            /** MirrorHeader bootstrap. */
            bootstrap: string[];

            /** MirrorHeader sourceClusterId. */
            sourceClusterId: string;

            /** MirrorHeader topicPattern. */
            topicPattern: string;

            /** MirrorHeader excludePattern. */
            excludePattern: string;

            /** MirrorHeader groupPattern. */
            groupPattern: string;

            /** MirrorHeader ignoreConfigs. */
            ignoreConfigs: string[];

            /** MirrorHeader replicationFactor. */
            replicationFactor: number;

            /** MirrorHeader sasl. */
            sasl?: (flotilla.metadata.MirrorSasl.$Properties|null);

            /** MirrorHeader tls. */
            tls?: (flotilla.metadata.MirrorTls.$Properties|null);

            /** MirrorHeader secret. */
            secret: string;

            /** MirrorHeader knownBrokers. */
            knownBrokers: string[];

            /**
             * Encodes the specified MirrorHeader message. Does not implicitly {@link flotilla.metadata.MirrorHeader.verify|verify} messages.
             * @param message MirrorHeader message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.MirrorHeader.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MirrorHeader message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.MirrorHeader & flotilla.metadata.MirrorHeader.$Shape} MirrorHeader
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.MirrorHeader & flotilla.metadata.MirrorHeader.$Shape;
        }

        namespace MirrorHeader {

            /** Properties of a MirrorHeader. */
            interface $Properties {

                /** MirrorHeader version */
                version?: (number|null);

                /** MirrorHeader phase */
                phase?: (number|null);

                /** MirrorHeader bootstrap */
                bootstrap?: (string[]|null);

                /** MirrorHeader sourceClusterId */
                sourceClusterId?: (string|null);

                /** MirrorHeader topicPattern */
                topicPattern?: (string|null);

                /** MirrorHeader excludePattern */
                excludePattern?: (string|null);

                /** MirrorHeader groupPattern */
                groupPattern?: (string|null);

                /** MirrorHeader ignoreConfigs */
                ignoreConfigs?: (string[]|null);

                /** MirrorHeader replicationFactor */
                replicationFactor?: (number|null);

                /** MirrorHeader sasl */
                sasl?: (flotilla.metadata.MirrorSasl.$Properties|null);

                /** MirrorHeader tls */
                tls?: (flotilla.metadata.MirrorTls.$Properties|null);

                /** MirrorHeader secret */
                secret?: (string|null);

                /** MirrorHeader knownBrokers */
                knownBrokers?: (string[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MirrorHeader. */
            type $Shape = flotilla.metadata.MirrorHeader.$Properties;
        }

        /**
         * Properties of a MirroredTopic.
         * @deprecated Use flotilla.metadata.MirroredTopic.$Properties instead.
         */
        interface IMirroredTopic extends flotilla.metadata.MirroredTopic.$Properties {
        }

        /** Represents a MirroredTopic. */
        class MirroredTopic {

            /**
             * Constructs a new MirroredTopic.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.MirroredTopic.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MirroredTopic topicId. */
            topicId: string;

            /** MirroredTopic sourceTopicId. */
            sourceTopicId: string;

            /** MirroredTopic starts. */
            starts: number[];

            /** MirroredTopic problem. */
            problem: string;

            /** MirroredTopic failure. */
            failure: string;

            /** MirroredTopic safeUntil. */
            safeUntil: number;

            /** MirroredTopic isFirstCopy. */
            isFirstCopy: boolean;

            /** MirroredTopic skipped. */
            skipped: number[];

            /** MirroredTopic stableEnds. */
            stableEnds: number[];

            /** MirroredTopic ends. */
            ends: number[];

            /**
             * Encodes the specified MirroredTopic message. Does not implicitly {@link flotilla.metadata.MirroredTopic.verify|verify} messages.
             * @param message MirroredTopic message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.MirroredTopic.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MirroredTopic message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.MirroredTopic & flotilla.metadata.MirroredTopic.$Shape} MirroredTopic
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.MirroredTopic & flotilla.metadata.MirroredTopic.$Shape;
        }

        namespace MirroredTopic {

            /** Properties of a MirroredTopic. */
            interface $Properties {

                /** MirroredTopic topicId */
                topicId?: (string|null);

                /** MirroredTopic sourceTopicId */
                sourceTopicId?: (string|null);

                /** MirroredTopic starts */
                starts?: (number[]|null);

                /** MirroredTopic problem */
                problem?: (string|null);

                /** MirroredTopic failure */
                failure?: (string|null);

                /** MirroredTopic safeUntil */
                safeUntil?: (number|null);

                /** MirroredTopic isFirstCopy */
                isFirstCopy?: (boolean|null);

                /** MirroredTopic skipped */
                skipped?: (number[]|null);

                /** MirroredTopic stableEnds */
                stableEnds?: (number[]|null);

                /** MirroredTopic ends */
                ends?: (number[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MirroredTopic. */
            type $Shape = flotilla.metadata.MirroredTopic.$Properties;
        }

        /**
         * Properties of a MirrorRecord.
         * @deprecated Use flotilla.metadata.MirrorRecord.$Properties instead.
         */
        interface IMirrorRecord extends flotilla.metadata.MirrorRecord.$Properties {
        }

        /** Represents a MirrorRecord. */
        class MirrorRecord {

            /**
             * Constructs a new MirrorRecord.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.MirrorRecord.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MirrorRecord name. */
            name: string;

            /** MirrorRecord header. */
            header?: (flotilla.metadata.MirrorHeader.$Properties|null);

            /** MirrorRecord topic. */
            topic: string;

            /** MirrorRecord entry. */
            entry?: (flotilla.metadata.MirroredTopic.$Properties|null);

            /**
             * Encodes the specified MirrorRecord message. Does not implicitly {@link flotilla.metadata.MirrorRecord.verify|verify} messages.
             * @param message MirrorRecord message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.MirrorRecord.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MirrorRecord message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.MirrorRecord & flotilla.metadata.MirrorRecord.$Shape} MirrorRecord
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.MirrorRecord & flotilla.metadata.MirrorRecord.$Shape;
        }

        namespace MirrorRecord {

            /** Properties of a MirrorRecord. */
            interface $Properties {

                /** MirrorRecord name */
                name?: (string|null);

                /** MirrorRecord header */
                header?: (flotilla.metadata.MirrorHeader.$Properties|null);

                /** MirrorRecord topic */
                topic?: (string|null);

                /** MirrorRecord entry */
                entry?: (flotilla.metadata.MirroredTopic.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MirrorRecord. */
            type $Shape = flotilla.metadata.MirrorRecord.$Properties;
        }

        /**
         * Properties of a SchemaReference.
         * @deprecated Use flotilla.metadata.SchemaReference.$Properties instead.
         */
        interface ISchemaReference extends flotilla.metadata.SchemaReference.$Properties {
        }

        /** Represents a SchemaReference. */
        class SchemaReference {

            /**
             * Constructs a new SchemaReference.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SchemaReference.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SchemaReference name. */
            name: string;

            /** SchemaReference subject. */
            subject: string;

            /** SchemaReference version. */
            version: number;

            /**
             * Encodes the specified SchemaReference message. Does not implicitly {@link flotilla.metadata.SchemaReference.verify|verify} messages.
             * @param message SchemaReference message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SchemaReference.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SchemaReference message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SchemaReference & flotilla.metadata.SchemaReference.$Shape} SchemaReference
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SchemaReference & flotilla.metadata.SchemaReference.$Shape;
        }

        namespace SchemaReference {

            /** Properties of a SchemaReference. */
            interface $Properties {

                /** SchemaReference name */
                name?: (string|null);

                /** SchemaReference subject */
                subject?: (string|null);

                /** SchemaReference version */
                version?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SchemaReference. */
            type $Shape = flotilla.metadata.SchemaReference.$Properties;
        }

        /**
         * Properties of a Schema.
         * @deprecated Use flotilla.metadata.Schema.$Properties instead.
         */
        interface ISchema extends flotilla.metadata.Schema.$Properties {
        }

        /** Represents a Schema. */
        class Schema {

            /**
             * Constructs a new Schema.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Schema.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Schema id. */
            id: number;

            /** Schema type. */
            type: string;

            /** Schema text. */
            text: string;

            /** Schema references. */
            references: flotilla.metadata.SchemaReference.$Properties[];

            /** Schema metadata. */
            metadata: string;

            /** Schema fingerprint. */
            fingerprint: string;

            /** Schema normalizedFingerprint. */
            normalizedFingerprint: string;

            /** Schema guid. */
            guid: string;

            /** Schema context. */
            context: string;

            /** Schema ruleSet. */
            ruleSet: string;

            /**
             * Encodes the specified Schema message. Does not implicitly {@link flotilla.metadata.Schema.verify|verify} messages.
             * @param message Schema message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Schema.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Schema message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Schema & flotilla.metadata.Schema.$Shape} Schema
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Schema & flotilla.metadata.Schema.$Shape;
        }

        namespace Schema {

            /** Properties of a Schema. */
            interface $Properties {

                /** Schema id */
                id?: (number|null);

                /** Schema type */
                type?: (string|null);

                /** Schema text */
                text?: (string|null);

                /** Schema references */
                references?: (flotilla.metadata.SchemaReference.$Properties[]|null);

                /** Schema metadata */
                metadata?: (string|null);

                /** Schema fingerprint */
                fingerprint?: (string|null);

                /** Schema normalizedFingerprint */
                normalizedFingerprint?: (string|null);

                /** Schema guid */
                guid?: (string|null);

                /** Schema context */
                context?: (string|null);

                /** Schema ruleSet */
                ruleSet?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Schema. */
            type $Shape = flotilla.metadata.Schema.$Properties;
        }

        /**
         * Properties of a SchemaId.
         * @deprecated Use flotilla.metadata.SchemaId.$Properties instead.
         */
        interface ISchemaId extends flotilla.metadata.SchemaId.$Properties {
        }

        /** Represents a SchemaId. */
        class SchemaId {

            /**
             * Constructs a new SchemaId.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SchemaId.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SchemaId id. */
            id: number;

            /** SchemaId context. */
            context: string;

            /**
             * Encodes the specified SchemaId message. Does not implicitly {@link flotilla.metadata.SchemaId.verify|verify} messages.
             * @param message SchemaId message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SchemaId.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SchemaId message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SchemaId & flotilla.metadata.SchemaId.$Shape} SchemaId
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SchemaId & flotilla.metadata.SchemaId.$Shape;
        }

        namespace SchemaId {

            /** Properties of a SchemaId. */
            interface $Properties {

                /** SchemaId id */
                id?: (number|null);

                /** SchemaId context */
                context?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SchemaId. */
            type $Shape = flotilla.metadata.SchemaId.$Properties;
        }

        /**
         * Properties of a SubjectVersion.
         * @deprecated Use flotilla.metadata.SubjectVersion.$Properties instead.
         */
        interface ISubjectVersion extends flotilla.metadata.SubjectVersion.$Properties {
        }

        /** Represents a SubjectVersion. */
        class SubjectVersion {

            /**
             * Constructs a new SubjectVersion.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SubjectVersion.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SubjectVersion version. */
            version: number;

            /** SubjectVersion id. */
            id: number;

            /** SubjectVersion deleted. */
            deleted: boolean;

            /**
             * Encodes the specified SubjectVersion message. Does not implicitly {@link flotilla.metadata.SubjectVersion.verify|verify} messages.
             * @param message SubjectVersion message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SubjectVersion.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SubjectVersion message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SubjectVersion & flotilla.metadata.SubjectVersion.$Shape} SubjectVersion
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SubjectVersion & flotilla.metadata.SubjectVersion.$Shape;
        }

        namespace SubjectVersion {

            /** Properties of a SubjectVersion. */
            interface $Properties {

                /** SubjectVersion version */
                version?: (number|null);

                /** SubjectVersion id */
                id?: (number|null);

                /** SubjectVersion deleted */
                deleted?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SubjectVersion. */
            type $Shape = flotilla.metadata.SubjectVersion.$Properties;
        }

        /**
         * Properties of a SubjectVersions.
         * @deprecated Use flotilla.metadata.SubjectVersions.$Properties instead.
         */
        interface ISubjectVersions extends flotilla.metadata.SubjectVersions.$Properties {
        }

        /** Represents a SubjectVersions. */
        class SubjectVersions {

            /**
             * Constructs a new SubjectVersions.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SubjectVersions.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SubjectVersions subject. */
            subject: string;

            /** SubjectVersions versions. */
            versions: flotilla.metadata.SubjectVersion.$Properties[];

            /**
             * Encodes the specified SubjectVersions message. Does not implicitly {@link flotilla.metadata.SubjectVersions.verify|verify} messages.
             * @param message SubjectVersions message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SubjectVersions.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SubjectVersions message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SubjectVersions & flotilla.metadata.SubjectVersions.$Shape} SubjectVersions
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SubjectVersions & flotilla.metadata.SubjectVersions.$Shape;
        }

        namespace SubjectVersions {

            /** Properties of a SubjectVersions. */
            interface $Properties {

                /** SubjectVersions subject */
                subject?: (string|null);

                /** SubjectVersions versions */
                versions?: (flotilla.metadata.SubjectVersion.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SubjectVersions. */
            type $Shape = flotilla.metadata.SubjectVersions.$Properties;
        }

        /**
         * Properties of a SubjectSettings.
         * @deprecated Use flotilla.metadata.SubjectSettings.$Properties instead.
         */
        interface ISubjectSettings extends flotilla.metadata.SubjectSettings.$Properties {
        }

        /** Represents a SubjectSettings. */
        class SubjectSettings {

            /**
             * Constructs a new SubjectSettings.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SubjectSettings.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SubjectSettings subject. */
            subject: string;

            /** SubjectSettings compatibility. */
            compatibility: string;

            /** SubjectSettings mode. */
            mode: string;

            /** SubjectSettings normalize. */
            normalize: string;

            /** SubjectSettings defaultMetadata. */
            defaultMetadata: string;

            /** SubjectSettings overrideMetadata. */
            overrideMetadata: string;

            /** SubjectSettings defaultRuleSet. */
            defaultRuleSet: string;

            /** SubjectSettings overrideRuleSet. */
            overrideRuleSet: string;

            /** SubjectSettings alias. */
            alias: string;

            /** SubjectSettings compatibilityGroup. */
            compatibilityGroup: string;

            /**
             * Encodes the specified SubjectSettings message. Does not implicitly {@link flotilla.metadata.SubjectSettings.verify|verify} messages.
             * @param message SubjectSettings message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SubjectSettings.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SubjectSettings message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SubjectSettings & flotilla.metadata.SubjectSettings.$Shape} SubjectSettings
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SubjectSettings & flotilla.metadata.SubjectSettings.$Shape;
        }

        namespace SubjectSettings {

            /** Properties of a SubjectSettings. */
            interface $Properties {

                /** SubjectSettings subject */
                subject?: (string|null);

                /** SubjectSettings compatibility */
                compatibility?: (string|null);

                /** SubjectSettings mode */
                mode?: (string|null);

                /** SubjectSettings normalize */
                normalize?: (string|null);

                /** SubjectSettings defaultMetadata */
                defaultMetadata?: (string|null);

                /** SubjectSettings overrideMetadata */
                overrideMetadata?: (string|null);

                /** SubjectSettings defaultRuleSet */
                defaultRuleSet?: (string|null);

                /** SubjectSettings overrideRuleSet */
                overrideRuleSet?: (string|null);

                /** SubjectSettings alias */
                alias?: (string|null);

                /** SubjectSettings compatibilityGroup */
                compatibilityGroup?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SubjectSettings. */
            type $Shape = flotilla.metadata.SubjectSettings.$Properties;
        }

        /**
         * Properties of a SchemaChange.
         * @deprecated Use flotilla.metadata.SchemaChange.$Properties instead.
         */
        interface ISchemaChange extends flotilla.metadata.SchemaChange.$Properties {
        }

        /** Represents a SchemaChange. */
        class SchemaChange {

            /**
             * Constructs a new SchemaChange.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SchemaChange.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SchemaChange addSchema. */
            addSchema?: (flotilla.metadata.Schema.$Properties|null);

            /** SchemaChange removeSchema. */
            removeSchema?: (flotilla.metadata.SchemaId.$Properties|null);

            /** SchemaChange setVersions. */
            setVersions?: (flotilla.metadata.SubjectVersions.$Properties|null);

            /** SchemaChange removeVersions. */
            removeVersions?: (flotilla.metadata.SubjectVersions.$Properties|null);

            /** SchemaChange setSettings. */
            setSettings?: (flotilla.metadata.SubjectSettings.$Properties|null);

            /** SchemaChange reserveIds. */
            reserveIds?: (flotilla.metadata.SchemaId.$Properties|null);

            /** SchemaChange change. */
            change?: ("addSchema"|"removeSchema"|"setVersions"|"removeVersions"|"setSettings"|"reserveIds");

            /**
             * Encodes the specified SchemaChange message. Does not implicitly {@link flotilla.metadata.SchemaChange.verify|verify} messages.
             * @param message SchemaChange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SchemaChange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SchemaChange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SchemaChange & flotilla.metadata.SchemaChange.$Shape} SchemaChange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SchemaChange & flotilla.metadata.SchemaChange.$Shape;
        }

        namespace SchemaChange {

            /** Properties of a SchemaChange. */
            interface $Properties {

                /** SchemaChange addSchema */
                addSchema?: (flotilla.metadata.Schema.$Properties|null);

                /** SchemaChange removeSchema */
                removeSchema?: (flotilla.metadata.SchemaId.$Properties|null);

                /** SchemaChange setVersions */
                setVersions?: (flotilla.metadata.SubjectVersions.$Properties|null);

                /** SchemaChange removeVersions */
                removeVersions?: (flotilla.metadata.SubjectVersions.$Properties|null);

                /** SchemaChange setSettings */
                setSettings?: (flotilla.metadata.SubjectSettings.$Properties|null);

                /** SchemaChange reserveIds */
                reserveIds?: (flotilla.metadata.SchemaId.$Properties|null);

                /** SchemaChange change */
                change?: ("addSchema"|"removeSchema"|"setVersions"|"removeVersions"|"setSettings"|"reserveIds");

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a SchemaChange. */
            type $Shape = {
              addSchema?: flotilla.metadata.Schema.$Shape|null;
              removeSchema?: flotilla.metadata.SchemaId.$Shape|null;
              setVersions?: flotilla.metadata.SubjectVersions.$Shape|null;
              removeVersions?: flotilla.metadata.SubjectVersions.$Shape|null;
              setSettings?: flotilla.metadata.SubjectSettings.$Shape|null;
              reserveIds?: flotilla.metadata.SchemaId.$Shape|null;
              $unknowns?: Uint8Array[];
            } & (
              ({ change?: undefined; addSchema?: null; removeSchema?: null; setVersions?: null; removeVersions?: null; setSettings?: null; reserveIds?: null }|{ change?: "addSchema"; addSchema: flotilla.metadata.Schema.$Shape; removeSchema?: null; setVersions?: null; removeVersions?: null; setSettings?: null; reserveIds?: null }|{ change?: "removeSchema"; addSchema?: null; removeSchema: flotilla.metadata.SchemaId.$Shape; setVersions?: null; removeVersions?: null; setSettings?: null; reserveIds?: null }|{ change?: "setVersions"; addSchema?: null; removeSchema?: null; setVersions: flotilla.metadata.SubjectVersions.$Shape; removeVersions?: null; setSettings?: null; reserveIds?: null }|{ change?: "removeVersions"; addSchema?: null; removeSchema?: null; setVersions?: null; removeVersions: flotilla.metadata.SubjectVersions.$Shape; setSettings?: null; reserveIds?: null }|{ change?: "setSettings"; addSchema?: null; removeSchema?: null; setVersions?: null; removeVersions?: null; setSettings: flotilla.metadata.SubjectSettings.$Shape; reserveIds?: null }|{ change?: "reserveIds"; addSchema?: null; removeSchema?: null; setVersions?: null; removeVersions?: null; setSettings?: null; reserveIds: flotilla.metadata.SchemaId.$Shape })
            );
        }

        /**
         * Properties of a SchemaState.
         * @deprecated Use flotilla.metadata.SchemaState.$Properties instead.
         */
        interface ISchemaState extends flotilla.metadata.SchemaState.$Properties {
        }

        /** Represents a SchemaState. */
        class SchemaState {

            /**
             * Constructs a new SchemaState.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SchemaState.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SchemaState revision. */
            revision: number;

            /** SchemaState changes. */
            changes: flotilla.metadata.SchemaChange.$Properties[];

            /**
             * Encodes the specified SchemaState message. Does not implicitly {@link flotilla.metadata.SchemaState.verify|verify} messages.
             * @param message SchemaState message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SchemaState.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SchemaState message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SchemaState & flotilla.metadata.SchemaState.$Shape} SchemaState
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SchemaState & flotilla.metadata.SchemaState.$Shape;
        }

        namespace SchemaState {

            /** Properties of a SchemaState. */
            interface $Properties {

                /** SchemaState revision */
                revision?: (number|null);

                /** SchemaState changes */
                changes?: (flotilla.metadata.SchemaChange.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SchemaState. */
            type $Shape = {
              revision?: number|null;
              changes?: flotilla.metadata.SchemaChange.$Shape[]|null;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of a Demotion.
         * @deprecated Use flotilla.metadata.Demotion.$Properties instead.
         */
        interface IDemotion extends flotilla.metadata.Demotion.$Properties {
        }

        /** Represents a Demotion. */
        class Demotion {

            /**
             * Constructs a new Demotion.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Demotion.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Demotion diskSlow. */
            diskSlow: boolean;

            /** Demotion peers. */
            peers: number[];

            /** Demotion pausing. */
            pausing: boolean;

            /**
             * Encodes the specified Demotion message. Does not implicitly {@link flotilla.metadata.Demotion.verify|verify} messages.
             * @param message Demotion message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Demotion.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Demotion message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Demotion & flotilla.metadata.Demotion.$Shape} Demotion
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Demotion & flotilla.metadata.Demotion.$Shape;
        }

        namespace Demotion {

            /** Properties of a Demotion. */
            interface $Properties {

                /** Demotion diskSlow */
                diskSlow?: (boolean|null);

                /** Demotion peers */
                peers?: (number[]|null);

                /** Demotion pausing */
                pausing?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Demotion. */
            type $Shape = flotilla.metadata.Demotion.$Properties;
        }

        /**
         * Properties of a BrokerUnfenced.
         * @deprecated Use flotilla.metadata.BrokerUnfenced.$Properties instead.
         */
        interface IBrokerUnfenced extends flotilla.metadata.BrokerUnfenced.$Properties {
        }

        /** Represents a BrokerUnfenced. */
        class BrokerUnfenced {

            /**
             * Constructs a new BrokerUnfenced.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.BrokerUnfenced.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** BrokerUnfenced node. */
            node: number;

            /** BrokerUnfenced incarnation. */
            incarnation: string;

            /** BrokerUnfenced hasUncheckedLogs. */
            hasUncheckedLogs: boolean;

            /**
             * Encodes the specified BrokerUnfenced message. Does not implicitly {@link flotilla.metadata.BrokerUnfenced.verify|verify} messages.
             * @param message BrokerUnfenced message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.BrokerUnfenced.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BrokerUnfenced message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.BrokerUnfenced & flotilla.metadata.BrokerUnfenced.$Shape} BrokerUnfenced
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.BrokerUnfenced & flotilla.metadata.BrokerUnfenced.$Shape;
        }

        namespace BrokerUnfenced {

            /** Properties of a BrokerUnfenced. */
            interface $Properties {

                /** BrokerUnfenced node */
                node?: (number|null);

                /** BrokerUnfenced incarnation */
                incarnation?: (string|null);

                /** BrokerUnfenced hasUncheckedLogs */
                hasUncheckedLogs?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BrokerUnfenced. */
            type $Shape = flotilla.metadata.BrokerUnfenced.$Properties;
        }

        /**
         * Properties of a BrokerDemoted.
         * @deprecated Use flotilla.metadata.BrokerDemoted.$Properties instead.
         */
        interface IBrokerDemoted extends flotilla.metadata.BrokerDemoted.$Properties {
        }

        /** Represents a BrokerDemoted. */
        class BrokerDemoted {

            /**
             * Constructs a new BrokerDemoted.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.BrokerDemoted.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** BrokerDemoted life. */
            life?: (flotilla.metadata.Life.$Properties|null);

            /** BrokerDemoted demotion. */
            demotion?: (flotilla.metadata.Demotion.$Properties|null);

            /**
             * Encodes the specified BrokerDemoted message. Does not implicitly {@link flotilla.metadata.BrokerDemoted.verify|verify} messages.
             * @param message BrokerDemoted message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.BrokerDemoted.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BrokerDemoted message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.BrokerDemoted & flotilla.metadata.BrokerDemoted.$Shape} BrokerDemoted
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.BrokerDemoted & flotilla.metadata.BrokerDemoted.$Shape;
        }

        namespace BrokerDemoted {

            /** Properties of a BrokerDemoted. */
            interface $Properties {

                /** BrokerDemoted life */
                life?: (flotilla.metadata.Life.$Properties|null);

                /** BrokerDemoted demotion */
                demotion?: (flotilla.metadata.Demotion.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BrokerDemoted. */
            type $Shape = flotilla.metadata.BrokerDemoted.$Properties;
        }

        /**
         * Properties of a ClusterEvent.
         * @deprecated Use flotilla.metadata.ClusterEvent.$Properties instead.
         */
        interface IClusterEvent extends flotilla.metadata.ClusterEvent.$Properties {
        }

        /** Represents a ClusterEvent. */
        class ClusterEvent {

            /**
             * Constructs a new ClusterEvent.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.ClusterEvent.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ClusterEvent time. */
            time: number;

            /** ClusterEvent kind. */
            kind: string;

            /** ClusterEvent node. */
            node: number;

            /** ClusterEvent term. */
            term: number;

            /** ClusterEvent cause. */
            cause: string;

            /** ClusterEvent peers. */
            peers: number[];

            /**
             * Encodes the specified ClusterEvent message. Does not implicitly {@link flotilla.metadata.ClusterEvent.verify|verify} messages.
             * @param message ClusterEvent message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.ClusterEvent.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ClusterEvent message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.ClusterEvent & flotilla.metadata.ClusterEvent.$Shape} ClusterEvent
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.ClusterEvent & flotilla.metadata.ClusterEvent.$Shape;
        }

        namespace ClusterEvent {

            /** Properties of a ClusterEvent. */
            interface $Properties {

                /** ClusterEvent time */
                time?: (number|null);

                /** ClusterEvent kind */
                kind?: (string|null);

                /** ClusterEvent node */
                node?: (number|null);

                /** ClusterEvent term */
                term?: (number|null);

                /** ClusterEvent cause */
                cause?: (string|null);

                /** ClusterEvent peers */
                peers?: (number[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ClusterEvent. */
            type $Shape = flotilla.metadata.ClusterEvent.$Properties;
        }

        /**
         * Properties of an Autopilot.
         * @deprecated Use flotilla.metadata.Autopilot.$Properties instead.
         */
        interface IAutopilot extends flotilla.metadata.Autopilot.$Properties {
        }

        /** Represents an Autopilot. */
        class Autopilot {

            /**
             * Constructs a new Autopilot.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Autopilot.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Autopilot initialMode. */
            initialMode: string;

            /** Autopilot wantedVoters. */
            wantedVoters: number;

            /** Autopilot promoted. */
            promoted: number[];

            /** Autopilot maintenance. */
            maintenance: flotilla.metadata.Maintenance.$Properties[];

            /**
             * Encodes the specified Autopilot message. Does not implicitly {@link flotilla.metadata.Autopilot.verify|verify} messages.
             * @param message Autopilot message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Autopilot.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Autopilot message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Autopilot & flotilla.metadata.Autopilot.$Shape} Autopilot
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Autopilot & flotilla.metadata.Autopilot.$Shape;
        }

        namespace Autopilot {

            /** Properties of an Autopilot. */
            interface $Properties {

                /** Autopilot initialMode */
                initialMode?: (string|null);

                /** Autopilot wantedVoters */
                wantedVoters?: (number|null);

                /** Autopilot promoted */
                promoted?: (number[]|null);

                /** Autopilot maintenance */
                maintenance?: (flotilla.metadata.Maintenance.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Autopilot. */
            type $Shape = flotilla.metadata.Autopilot.$Properties;
        }

        /**
         * Properties of a Maintenance.
         * @deprecated Use flotilla.metadata.Maintenance.$Properties instead.
         */
        interface IMaintenance extends flotilla.metadata.Maintenance.$Properties {
        }

        /** Represents a Maintenance. */
        class Maintenance {

            /**
             * Constructs a new Maintenance.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Maintenance.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Maintenance machine. */
            machine: number;

            /** Maintenance until. */
            until: number;

            /**
             * Encodes the specified Maintenance message. Does not implicitly {@link flotilla.metadata.Maintenance.verify|verify} messages.
             * @param message Maintenance message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Maintenance.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Maintenance message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Maintenance & flotilla.metadata.Maintenance.$Shape} Maintenance
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Maintenance & flotilla.metadata.Maintenance.$Shape;
        }

        namespace Maintenance {

            /** Properties of a Maintenance. */
            interface $Properties {

                /** Maintenance machine */
                machine?: (number|null);

                /** Maintenance until */
                until?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Maintenance. */
            type $Shape = flotilla.metadata.Maintenance.$Properties;
        }

        /**
         * Properties of a TopicPlacement.
         * @deprecated Use flotilla.metadata.TopicPlacement.$Properties instead.
         */
        interface ITopicPlacement extends flotilla.metadata.TopicPlacement.$Properties {
        }

        /** Represents a TopicPlacement. */
        class TopicPlacement {

            /**
             * Constructs a new TopicPlacement.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.TopicPlacement.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TopicPlacement wantedReplicas. */
            wantedReplicas: number;

            /** TopicPlacement pinned. */
            pinned: number[];

            /** TopicPlacement isDefault. */
            isDefault: boolean;

            /**
             * Encodes the specified TopicPlacement message. Does not implicitly {@link flotilla.metadata.TopicPlacement.verify|verify} messages.
             * @param message TopicPlacement message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.TopicPlacement.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TopicPlacement message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.TopicPlacement & flotilla.metadata.TopicPlacement.$Shape} TopicPlacement
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.TopicPlacement & flotilla.metadata.TopicPlacement.$Shape;
        }

        namespace TopicPlacement {

            /** Properties of a TopicPlacement. */
            interface $Properties {

                /** TopicPlacement wantedReplicas */
                wantedReplicas?: (number|null);

                /** TopicPlacement pinned */
                pinned?: (number[]|null);

                /** TopicPlacement isDefault */
                isDefault?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TopicPlacement. */
            type $Shape = flotilla.metadata.TopicPlacement.$Properties;
        }

        /**
         * Properties of a PlacementSet.
         * @deprecated Use flotilla.metadata.PlacementSet.$Properties instead.
         */
        interface IPlacementSet extends flotilla.metadata.PlacementSet.$Properties {
        }

        /** Represents a PlacementSet. */
        class PlacementSet {

            /**
             * Constructs a new PlacementSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.PlacementSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PlacementSet topicId. */
            topicId: string;

            /** PlacementSet placement. */
            placement?: (flotilla.metadata.TopicPlacement.$Properties|null);

            /**
             * Encodes the specified PlacementSet message. Does not implicitly {@link flotilla.metadata.PlacementSet.verify|verify} messages.
             * @param message PlacementSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.PlacementSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PlacementSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.PlacementSet & flotilla.metadata.PlacementSet.$Shape} PlacementSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.PlacementSet & flotilla.metadata.PlacementSet.$Shape;
        }

        namespace PlacementSet {

            /** Properties of a PlacementSet. */
            interface $Properties {

                /** PlacementSet topicId */
                topicId?: (string|null);

                /** PlacementSet placement */
                placement?: (flotilla.metadata.TopicPlacement.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PlacementSet. */
            type $Shape = flotilla.metadata.PlacementSet.$Properties;
        }

        /**
         * Properties of a MetadataRecord.
         * @deprecated Use flotilla.metadata.MetadataRecord.$Properties instead.
         */
        interface IMetadataRecord extends flotilla.metadata.MetadataRecord.$Properties {
        }

        /** Represents a MetadataRecord. */
        class MetadataRecord {

            /**
             * Constructs a new MetadataRecord.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.MetadataRecord.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MetadataRecord clusterCreated. */
            clusterCreated?: (flotilla.metadata.ClusterCreated.$Properties|null);

            /** MetadataRecord brokerRegistered. */
            brokerRegistered?: (flotilla.metadata.BrokerRegistered.$Properties|null);

            /** MetadataRecord brokerFenced. */
            brokerFenced?: (flotilla.metadata.Life.$Properties|null);

            /** MetadataRecord brokerUnfenced. */
            brokerUnfenced?: (flotilla.metadata.BrokerUnfenced.$Properties|null);

            /** MetadataRecord brokerLeaving. */
            brokerLeaving?: (flotilla.metadata.Life.$Properties|null);

            /** MetadataRecord brokerUnregistered. */
            brokerUnregistered?: (flotilla.metadata.Life.$Properties|null);

            /** MetadataRecord topicCreated. */
            topicCreated?: (flotilla.metadata.TopicCreated.$Properties|null);

            /** MetadataRecord topicRemoved. */
            topicRemoved?: (flotilla.metadata.TopicRemoved.$Properties|null);

            /** MetadataRecord partitionCreated. */
            partitionCreated?: (flotilla.metadata.PartitionCreated.$Properties|null);

            /** MetadataRecord partitionChanged. */
            partitionChanged?: (flotilla.metadata.PartitionChanged.$Properties|null);

            /** MetadataRecord quorumLeaderReported. */
            quorumLeaderReported?: (flotilla.metadata.QuorumLeaderReported.$Properties|null);

            /** MetadataRecord configSet. */
            configSet?: (flotilla.metadata.ConfigSet.$Properties|null);

            /** MetadataRecord configRemoved. */
            configRemoved?: (flotilla.metadata.ConfigRemoved.$Properties|null);

            /** MetadataRecord producerIdsAllocated. */
            producerIdsAllocated?: (flotilla.metadata.ProducerIdsAllocated.$Properties|null);

            /** MetadataRecord noOp. */
            noOp?: (flotilla.metadata.NoOp.$Properties|null);

            /** MetadataRecord featureLevelSet. */
            featureLevelSet?: (flotilla.metadata.FeatureLevelSet.$Properties|null);

            /** MetadataRecord brokerSettingsSet. */
            brokerSettingsSet?: (flotilla.metadata.BrokerSettingsSet.$Properties|null);

            /** MetadataRecord brokerDemoted. */
            brokerDemoted?: (flotilla.metadata.BrokerDemoted.$Properties|null);

            /** MetadataRecord votersAssigned. */
            votersAssigned?: (flotilla.metadata.Nodes.$Properties|null);

            /** MetadataRecord quorumVotersReported. */
            quorumVotersReported?: (flotilla.metadata.QuorumVotersReported.$Properties|null);

            /** MetadataRecord security. */
            security?: (flotilla.metadata.SecurityRecord.$Properties|null);

            /** MetadataRecord routing. */
            routing?: (flotilla.metadata.RoutingChange.$Properties|null);

            /** MetadataRecord subscriptionSet. */
            subscriptionSet?: (flotilla.metadata.SubscriptionSet.$Properties|null);

            /** MetadataRecord mirror. */
            mirror?: (flotilla.metadata.MirrorRecord.$Properties|null);

            /** MetadataRecord importFinished. */
            importFinished?: (flotilla.metadata.ImportFinished.$Properties|null);

            /** MetadataRecord overridesSet. */
            overridesSet?: (flotilla.metadata.OverridesSet.$Properties|null);

            /** MetadataRecord gapsSet. */
            gapsSet?: (flotilla.metadata.GapsSet.$Properties|null);

            /** MetadataRecord idBaseRaised. */
            idBaseRaised?: (flotilla.metadata.IdBase.$Properties|null);

            /** MetadataRecord clusterEvent. */
            clusterEvent?: (flotilla.metadata.ClusterEvent.$Properties|null);

            /** MetadataRecord autopilotSet. */
            autopilotSet?: (flotilla.metadata.Autopilot.$Properties|null);

            /** MetadataRecord placementSet. */
            placementSet?: (flotilla.metadata.PlacementSet.$Properties|null);

            /** MetadataRecord backupsSet. */
            backupsSet?: (flotilla.metadata.Backups.$Properties|null);

            /** MetadataRecord schemaChanged. */
            schemaChanged?: (flotilla.metadata.SchemaChange.$Properties|null);

            /** MetadataRecord rescueSet. */
            rescueSet?: (flotilla.metadata.Rescue.$Properties|null);

            /** MetadataRecord tier. */
            tier?: (flotilla.metadata.TierRecord.$Properties|null);

            /** MetadataRecord record. */
            record?: ("clusterCreated"|"brokerRegistered"|"brokerFenced"|"brokerUnfenced"|"brokerLeaving"|"brokerUnregistered"|"topicCreated"|"topicRemoved"|"partitionCreated"|"partitionChanged"|"quorumLeaderReported"|"configSet"|"configRemoved"|"producerIdsAllocated"|"noOp"|"featureLevelSet"|"brokerSettingsSet"|"brokerDemoted"|"votersAssigned"|"quorumVotersReported"|"security"|"routing"|"subscriptionSet"|"mirror"|"importFinished"|"overridesSet"|"gapsSet"|"idBaseRaised"|"clusterEvent"|"autopilotSet"|"placementSet"|"backupsSet"|"schemaChanged"|"rescueSet"|"tier");

            /**
             * Encodes the specified MetadataRecord message. Does not implicitly {@link flotilla.metadata.MetadataRecord.verify|verify} messages.
             * @param message MetadataRecord message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.MetadataRecord.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MetadataRecord message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.MetadataRecord & flotilla.metadata.MetadataRecord.$Shape} MetadataRecord
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.MetadataRecord & flotilla.metadata.MetadataRecord.$Shape;
        }

        namespace MetadataRecord {

            /** Properties of a MetadataRecord. */
            interface $Properties {

                /** MetadataRecord clusterCreated */
                clusterCreated?: (flotilla.metadata.ClusterCreated.$Properties|null);

                /** MetadataRecord brokerRegistered */
                brokerRegistered?: (flotilla.metadata.BrokerRegistered.$Properties|null);

                /** MetadataRecord brokerFenced */
                brokerFenced?: (flotilla.metadata.Life.$Properties|null);

                /** MetadataRecord brokerUnfenced */
                brokerUnfenced?: (flotilla.metadata.BrokerUnfenced.$Properties|null);

                /** MetadataRecord brokerLeaving */
                brokerLeaving?: (flotilla.metadata.Life.$Properties|null);

                /** MetadataRecord brokerUnregistered */
                brokerUnregistered?: (flotilla.metadata.Life.$Properties|null);

                /** MetadataRecord topicCreated */
                topicCreated?: (flotilla.metadata.TopicCreated.$Properties|null);

                /** MetadataRecord topicRemoved */
                topicRemoved?: (flotilla.metadata.TopicRemoved.$Properties|null);

                /** MetadataRecord partitionCreated */
                partitionCreated?: (flotilla.metadata.PartitionCreated.$Properties|null);

                /** MetadataRecord partitionChanged */
                partitionChanged?: (flotilla.metadata.PartitionChanged.$Properties|null);

                /** MetadataRecord quorumLeaderReported */
                quorumLeaderReported?: (flotilla.metadata.QuorumLeaderReported.$Properties|null);

                /** MetadataRecord configSet */
                configSet?: (flotilla.metadata.ConfigSet.$Properties|null);

                /** MetadataRecord configRemoved */
                configRemoved?: (flotilla.metadata.ConfigRemoved.$Properties|null);

                /** MetadataRecord producerIdsAllocated */
                producerIdsAllocated?: (flotilla.metadata.ProducerIdsAllocated.$Properties|null);

                /** MetadataRecord noOp */
                noOp?: (flotilla.metadata.NoOp.$Properties|null);

                /** MetadataRecord featureLevelSet */
                featureLevelSet?: (flotilla.metadata.FeatureLevelSet.$Properties|null);

                /** MetadataRecord brokerSettingsSet */
                brokerSettingsSet?: (flotilla.metadata.BrokerSettingsSet.$Properties|null);

                /** MetadataRecord brokerDemoted */
                brokerDemoted?: (flotilla.metadata.BrokerDemoted.$Properties|null);

                /** MetadataRecord votersAssigned */
                votersAssigned?: (flotilla.metadata.Nodes.$Properties|null);

                /** MetadataRecord quorumVotersReported */
                quorumVotersReported?: (flotilla.metadata.QuorumVotersReported.$Properties|null);

                /** MetadataRecord security */
                security?: (flotilla.metadata.SecurityRecord.$Properties|null);

                /** MetadataRecord routing */
                routing?: (flotilla.metadata.RoutingChange.$Properties|null);

                /** MetadataRecord subscriptionSet */
                subscriptionSet?: (flotilla.metadata.SubscriptionSet.$Properties|null);

                /** MetadataRecord mirror */
                mirror?: (flotilla.metadata.MirrorRecord.$Properties|null);

                /** MetadataRecord importFinished */
                importFinished?: (flotilla.metadata.ImportFinished.$Properties|null);

                /** MetadataRecord overridesSet */
                overridesSet?: (flotilla.metadata.OverridesSet.$Properties|null);

                /** MetadataRecord gapsSet */
                gapsSet?: (flotilla.metadata.GapsSet.$Properties|null);

                /** MetadataRecord idBaseRaised */
                idBaseRaised?: (flotilla.metadata.IdBase.$Properties|null);

                /** MetadataRecord clusterEvent */
                clusterEvent?: (flotilla.metadata.ClusterEvent.$Properties|null);

                /** MetadataRecord autopilotSet */
                autopilotSet?: (flotilla.metadata.Autopilot.$Properties|null);

                /** MetadataRecord placementSet */
                placementSet?: (flotilla.metadata.PlacementSet.$Properties|null);

                /** MetadataRecord backupsSet */
                backupsSet?: (flotilla.metadata.Backups.$Properties|null);

                /** MetadataRecord schemaChanged */
                schemaChanged?: (flotilla.metadata.SchemaChange.$Properties|null);

                /** MetadataRecord rescueSet */
                rescueSet?: (flotilla.metadata.Rescue.$Properties|null);

                /** MetadataRecord tier */
                tier?: (flotilla.metadata.TierRecord.$Properties|null);

                /** MetadataRecord record */
                record?: ("clusterCreated"|"brokerRegistered"|"brokerFenced"|"brokerUnfenced"|"brokerLeaving"|"brokerUnregistered"|"topicCreated"|"topicRemoved"|"partitionCreated"|"partitionChanged"|"quorumLeaderReported"|"configSet"|"configRemoved"|"producerIdsAllocated"|"noOp"|"featureLevelSet"|"brokerSettingsSet"|"brokerDemoted"|"votersAssigned"|"quorumVotersReported"|"security"|"routing"|"subscriptionSet"|"mirror"|"importFinished"|"overridesSet"|"gapsSet"|"idBaseRaised"|"clusterEvent"|"autopilotSet"|"placementSet"|"backupsSet"|"schemaChanged"|"rescueSet"|"tier");

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a MetadataRecord. */
            type $Shape = {
              clusterCreated?: flotilla.metadata.ClusterCreated.$Shape|null;
              brokerRegistered?: flotilla.metadata.BrokerRegistered.$Shape|null;
              brokerFenced?: flotilla.metadata.Life.$Shape|null;
              brokerUnfenced?: flotilla.metadata.BrokerUnfenced.$Shape|null;
              brokerLeaving?: flotilla.metadata.Life.$Shape|null;
              brokerUnregistered?: flotilla.metadata.Life.$Shape|null;
              topicCreated?: flotilla.metadata.TopicCreated.$Shape|null;
              topicRemoved?: flotilla.metadata.TopicRemoved.$Shape|null;
              partitionCreated?: flotilla.metadata.PartitionCreated.$Shape|null;
              partitionChanged?: flotilla.metadata.PartitionChanged.$Shape|null;
              quorumLeaderReported?: flotilla.metadata.QuorumLeaderReported.$Shape|null;
              configSet?: flotilla.metadata.ConfigSet.$Shape|null;
              configRemoved?: flotilla.metadata.ConfigRemoved.$Shape|null;
              producerIdsAllocated?: flotilla.metadata.ProducerIdsAllocated.$Shape|null;
              noOp?: flotilla.metadata.NoOp.$Shape|null;
              featureLevelSet?: flotilla.metadata.FeatureLevelSet.$Shape|null;
              brokerSettingsSet?: flotilla.metadata.BrokerSettingsSet.$Shape|null;
              brokerDemoted?: flotilla.metadata.BrokerDemoted.$Shape|null;
              votersAssigned?: flotilla.metadata.Nodes.$Shape|null;
              quorumVotersReported?: flotilla.metadata.QuorumVotersReported.$Shape|null;
              security?: flotilla.metadata.SecurityRecord.$Shape|null;
              routing?: flotilla.metadata.RoutingChange.$Shape|null;
              subscriptionSet?: flotilla.metadata.SubscriptionSet.$Shape|null;
              mirror?: flotilla.metadata.MirrorRecord.$Shape|null;
              importFinished?: flotilla.metadata.ImportFinished.$Shape|null;
              overridesSet?: flotilla.metadata.OverridesSet.$Shape|null;
              gapsSet?: flotilla.metadata.GapsSet.$Shape|null;
              idBaseRaised?: flotilla.metadata.IdBase.$Shape|null;
              clusterEvent?: flotilla.metadata.ClusterEvent.$Shape|null;
              autopilotSet?: flotilla.metadata.Autopilot.$Shape|null;
              placementSet?: flotilla.metadata.PlacementSet.$Shape|null;
              backupsSet?: flotilla.metadata.Backups.$Shape|null;
              schemaChanged?: flotilla.metadata.SchemaChange.$Shape|null;
              rescueSet?: flotilla.metadata.Rescue.$Shape|null;
              tier?: flotilla.metadata.TierRecord.$Shape|null;
              $unknowns?: Uint8Array[];
            } & (
              ({ record?: undefined; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "clusterCreated"; clusterCreated: flotilla.metadata.ClusterCreated.$Shape; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "brokerRegistered"; clusterCreated?: null; brokerRegistered: flotilla.metadata.BrokerRegistered.$Shape; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "brokerFenced"; clusterCreated?: null; brokerRegistered?: null; brokerFenced: flotilla.metadata.Life.$Shape; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "brokerUnfenced"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced: flotilla.metadata.BrokerUnfenced.$Shape; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "brokerLeaving"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving: flotilla.metadata.Life.$Shape; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "brokerUnregistered"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered: flotilla.metadata.Life.$Shape; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "topicCreated"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated: flotilla.metadata.TopicCreated.$Shape; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "topicRemoved"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved: flotilla.metadata.TopicRemoved.$Shape; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "partitionCreated"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated: flotilla.metadata.PartitionCreated.$Shape; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "partitionChanged"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged: flotilla.metadata.PartitionChanged.$Shape; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "quorumLeaderReported"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported: flotilla.metadata.QuorumLeaderReported.$Shape; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "configSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet: flotilla.metadata.ConfigSet.$Shape; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "configRemoved"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved: flotilla.metadata.ConfigRemoved.$Shape; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "producerIdsAllocated"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated: flotilla.metadata.ProducerIdsAllocated.$Shape; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "noOp"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp: flotilla.metadata.NoOp.$Shape; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "featureLevelSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet: flotilla.metadata.FeatureLevelSet.$Shape; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "brokerSettingsSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet: flotilla.metadata.BrokerSettingsSet.$Shape; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "brokerDemoted"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted: flotilla.metadata.BrokerDemoted.$Shape; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "votersAssigned"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned: flotilla.metadata.Nodes.$Shape; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "quorumVotersReported"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported: flotilla.metadata.QuorumVotersReported.$Shape; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "security"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security: flotilla.metadata.SecurityRecord.$Shape; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "routing"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing: flotilla.metadata.RoutingChange.$Shape; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "subscriptionSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet: flotilla.metadata.SubscriptionSet.$Shape; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "mirror"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror: flotilla.metadata.MirrorRecord.$Shape; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "importFinished"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished: flotilla.metadata.ImportFinished.$Shape; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "overridesSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet: flotilla.metadata.OverridesSet.$Shape; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "gapsSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet: flotilla.metadata.GapsSet.$Shape; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "idBaseRaised"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised: flotilla.metadata.IdBase.$Shape; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "clusterEvent"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent: flotilla.metadata.ClusterEvent.$Shape; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "autopilotSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet: flotilla.metadata.Autopilot.$Shape; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "placementSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet: flotilla.metadata.PlacementSet.$Shape; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "backupsSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet: flotilla.metadata.Backups.$Shape; schemaChanged?: null; rescueSet?: null; tier?: null }|{ record?: "schemaChanged"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged: flotilla.metadata.SchemaChange.$Shape; rescueSet?: null; tier?: null }|{ record?: "rescueSet"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet: flotilla.metadata.Rescue.$Shape; tier?: null }|{ record?: "tier"; clusterCreated?: null; brokerRegistered?: null; brokerFenced?: null; brokerUnfenced?: null; brokerLeaving?: null; brokerUnregistered?: null; topicCreated?: null; topicRemoved?: null; partitionCreated?: null; partitionChanged?: null; quorumLeaderReported?: null; configSet?: null; configRemoved?: null; producerIdsAllocated?: null; noOp?: null; featureLevelSet?: null; brokerSettingsSet?: null; brokerDemoted?: null; votersAssigned?: null; quorumVotersReported?: null; security?: null; routing?: null; subscriptionSet?: null; mirror?: null; importFinished?: null; overridesSet?: null; gapsSet?: null; idBaseRaised?: null; clusterEvent?: null; autopilotSet?: null; placementSet?: null; backupsSet?: null; schemaChanged?: null; rescueSet?: null; tier: flotilla.metadata.TierRecord.$Shape })
            );
        }

        /**
         * Properties of a BrokerState.
         * @deprecated Use flotilla.metadata.BrokerState.$Properties instead.
         */
        interface IBrokerState extends flotilla.metadata.BrokerState.$Properties {
        }

        /** Represents a BrokerState. */
        class BrokerState {

            /**
             * Constructs a new BrokerState.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.BrokerState.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** BrokerState registered. */
            registered?: (flotilla.metadata.BrokerRegistered.$Properties|null);

            /** BrokerState fenced. */
            fenced: boolean;

            /** BrokerState leaving. */
            leaving: boolean;

            /** BrokerState registeredAt. */
            registeredAt: number;

            /** BrokerState demotion. */
            demotion?: (flotilla.metadata.Demotion.$Properties|null);

            /** BrokerState hasUncheckedLogs. */
            hasUncheckedLogs: boolean;

            /**
             * Encodes the specified BrokerState message. Does not implicitly {@link flotilla.metadata.BrokerState.verify|verify} messages.
             * @param message BrokerState message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.BrokerState.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BrokerState message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.BrokerState & flotilla.metadata.BrokerState.$Shape} BrokerState
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.BrokerState & flotilla.metadata.BrokerState.$Shape;
        }

        namespace BrokerState {

            /** Properties of a BrokerState. */
            interface $Properties {

                /** BrokerState registered */
                registered?: (flotilla.metadata.BrokerRegistered.$Properties|null);

                /** BrokerState fenced */
                fenced?: (boolean|null);

                /** BrokerState leaving */
                leaving?: (boolean|null);

                /** BrokerState registeredAt */
                registeredAt?: (number|null);

                /** BrokerState demotion */
                demotion?: (flotilla.metadata.Demotion.$Properties|null);

                /** BrokerState hasUncheckedLogs */
                hasUncheckedLogs?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BrokerState. */
            type $Shape = flotilla.metadata.BrokerState.$Properties;
        }

        /**
         * Properties of a PartitionState.
         * @deprecated Use flotilla.metadata.PartitionState.$Properties instead.
         */
        interface IPartitionState extends flotilla.metadata.PartitionState.$Properties {
        }

        /** Represents a PartitionState. */
        class PartitionState {

            /**
             * Constructs a new PartitionState.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.PartitionState.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PartitionState replicas. */
            replicas: number[];

            /** PartitionState isr. */
            isr: number[];

            /** PartitionState elr. */
            elr: number[];

            /** PartitionState lossy. */
            lossy: flotilla.metadata.LossyReplica.$Properties[];

            /** PartitionState leadership. */
            leadership?: (flotilla.metadata.Leadership.$Properties|null);

            /** PartitionState version. */
            version: number;

            /** PartitionState replication. */
            replication: flotilla.metadata.Replication;

            /** PartitionState voters. */
            voters: flotilla.metadata.Voter.$Properties[];

            /** PartitionState uncleanTerm. */
            uncleanTerm: number;

            /** PartitionState reportedVoters. */
            reportedVoters?: (flotilla.metadata.ReportedVoters.$Properties|null);

            /** PartitionState reassignment. */
            reassignment?: (flotilla.metadata.Reassignment.$Properties|null);

            /** PartitionState removedAt. */
            removedAt: number;

            /** PartitionState importedTerm. */
            importedTerm: number;

            /** PartitionState lossTerms. */
            lossTerms: number[];

            /**
             * Encodes the specified PartitionState message. Does not implicitly {@link flotilla.metadata.PartitionState.verify|verify} messages.
             * @param message PartitionState message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.PartitionState.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PartitionState message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.PartitionState & flotilla.metadata.PartitionState.$Shape} PartitionState
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.PartitionState & flotilla.metadata.PartitionState.$Shape;
        }

        namespace PartitionState {

            /** Properties of a PartitionState. */
            interface $Properties {

                /** PartitionState replicas */
                replicas?: (number[]|null);

                /** PartitionState isr */
                isr?: (number[]|null);

                /** PartitionState elr */
                elr?: (number[]|null);

                /** PartitionState lossy */
                lossy?: (flotilla.metadata.LossyReplica.$Properties[]|null);

                /** PartitionState leadership */
                leadership?: (flotilla.metadata.Leadership.$Properties|null);

                /** PartitionState version */
                version?: (number|null);

                /** PartitionState replication */
                replication?: (flotilla.metadata.Replication|null);

                /** PartitionState voters */
                voters?: (flotilla.metadata.Voter.$Properties[]|null);

                /** PartitionState uncleanTerm */
                uncleanTerm?: (number|null);

                /** PartitionState reportedVoters */
                reportedVoters?: (flotilla.metadata.ReportedVoters.$Properties|null);

                /** PartitionState reassignment */
                reassignment?: (flotilla.metadata.Reassignment.$Properties|null);

                /** PartitionState removedAt */
                removedAt?: (number|null);

                /** PartitionState importedTerm */
                importedTerm?: (number|null);

                /** PartitionState lossTerms */
                lossTerms?: (number[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PartitionState. */
            type $Shape = flotilla.metadata.PartitionState.$Properties;
        }

        /**
         * Properties of a Config.
         * @deprecated Use flotilla.metadata.Config.$Properties instead.
         */
        interface IConfig extends flotilla.metadata.Config.$Properties {
        }

        /** Represents a Config. */
        class Config {

            /**
             * Constructs a new Config.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Config.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Config key. */
            key: string;

            /** Config value. */
            value: string;

            /**
             * Encodes the specified Config message. Does not implicitly {@link flotilla.metadata.Config.verify|verify} messages.
             * @param message Config message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Config.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Config message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Config & flotilla.metadata.Config.$Shape} Config
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Config & flotilla.metadata.Config.$Shape;
        }

        namespace Config {

            /** Properties of a Config. */
            interface $Properties {

                /** Config key */
                key?: (string|null);

                /** Config value */
                value?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Config. */
            type $Shape = flotilla.metadata.Config.$Properties;
        }

        /**
         * Properties of a TopicState.
         * @deprecated Use flotilla.metadata.TopicState.$Properties instead.
         */
        interface ITopicState extends flotilla.metadata.TopicState.$Properties {
        }

        /** Represents a TopicState. */
        class TopicState {

            /**
             * Constructs a new TopicState.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.TopicState.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TopicState topicId. */
            topicId: string;

            /** TopicState name. */
            name: string;

            /** TopicState internal. */
            internal: boolean;

            /** TopicState partitions. */
            partitions: flotilla.metadata.PartitionState.$Properties[];

            /** TopicState configs. */
            configs: flotilla.metadata.Config.$Properties[];

            /** TopicState subscriptions. */
            subscriptions?: (flotilla.metadata.Subscriptions.$Properties|null);

            /** TopicState importing. */
            importing?: (flotilla.metadata.ImportOwner.$Properties|null);

            /** TopicState overridden. */
            overridden: flotilla.metadata.OverriddenConfig.$Properties[];

            /** TopicState gaps. */
            gaps: flotilla.metadata.Gap.$Properties[];

            /** TopicState placement. */
            placement?: (flotilla.metadata.TopicPlacement.$Properties|null);

            /** TopicState tierId. */
            tierId: string;

            /** TopicState wasCompacted. */
            wasCompacted: boolean;

            /**
             * Encodes the specified TopicState message. Does not implicitly {@link flotilla.metadata.TopicState.verify|verify} messages.
             * @param message TopicState message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.TopicState.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TopicState message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.TopicState & flotilla.metadata.TopicState.$Shape} TopicState
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.TopicState & flotilla.metadata.TopicState.$Shape;
        }

        namespace TopicState {

            /** Properties of a TopicState. */
            interface $Properties {

                /** TopicState topicId */
                topicId?: (string|null);

                /** TopicState name */
                name?: (string|null);

                /** TopicState internal */
                internal?: (boolean|null);

                /** TopicState partitions */
                partitions?: (flotilla.metadata.PartitionState.$Properties[]|null);

                /** TopicState configs */
                configs?: (flotilla.metadata.Config.$Properties[]|null);

                /** TopicState subscriptions */
                subscriptions?: (flotilla.metadata.Subscriptions.$Properties|null);

                /** TopicState importing */
                importing?: (flotilla.metadata.ImportOwner.$Properties|null);

                /** TopicState overridden */
                overridden?: (flotilla.metadata.OverriddenConfig.$Properties[]|null);

                /** TopicState gaps */
                gaps?: (flotilla.metadata.Gap.$Properties[]|null);

                /** TopicState placement */
                placement?: (flotilla.metadata.TopicPlacement.$Properties|null);

                /** TopicState tierId */
                tierId?: (string|null);

                /** TopicState wasCompacted */
                wasCompacted?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TopicState. */
            type $Shape = flotilla.metadata.TopicState.$Properties;
        }

        /**
         * Properties of a BrokerConfigs.
         * @deprecated Use flotilla.metadata.BrokerConfigs.$Properties instead.
         */
        interface IBrokerConfigs extends flotilla.metadata.BrokerConfigs.$Properties {
        }

        /** Represents a BrokerConfigs. */
        class BrokerConfigs {

            /**
             * Constructs a new BrokerConfigs.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.BrokerConfigs.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** BrokerConfigs node. */
            node: number;

            /** BrokerConfigs configs. */
            configs: flotilla.metadata.Config.$Properties[];

            /**
             * Encodes the specified BrokerConfigs message. Does not implicitly {@link flotilla.metadata.BrokerConfigs.verify|verify} messages.
             * @param message BrokerConfigs message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.BrokerConfigs.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BrokerConfigs message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.BrokerConfigs & flotilla.metadata.BrokerConfigs.$Shape} BrokerConfigs
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.BrokerConfigs & flotilla.metadata.BrokerConfigs.$Shape;
        }

        namespace BrokerConfigs {

            /** Properties of a BrokerConfigs. */
            interface $Properties {

                /** BrokerConfigs node */
                node?: (number|null);

                /** BrokerConfigs configs */
                configs?: (flotilla.metadata.Config.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BrokerConfigs. */
            type $Shape = flotilla.metadata.BrokerConfigs.$Properties;
        }

        /**
         * Properties of a GroupConfigs.
         * @deprecated Use flotilla.metadata.GroupConfigs.$Properties instead.
         */
        interface IGroupConfigs extends flotilla.metadata.GroupConfigs.$Properties {
        }

        /** Represents a GroupConfigs. */
        class GroupConfigs {

            /**
             * Constructs a new GroupConfigs.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.GroupConfigs.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** GroupConfigs groupId. */
            groupId: string;

            /** GroupConfigs configs. */
            configs: flotilla.metadata.Config.$Properties[];

            /**
             * Encodes the specified GroupConfigs message. Does not implicitly {@link flotilla.metadata.GroupConfigs.verify|verify} messages.
             * @param message GroupConfigs message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.GroupConfigs.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GroupConfigs message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.GroupConfigs & flotilla.metadata.GroupConfigs.$Shape} GroupConfigs
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.GroupConfigs & flotilla.metadata.GroupConfigs.$Shape;
        }

        namespace GroupConfigs {

            /** Properties of a GroupConfigs. */
            interface $Properties {

                /** GroupConfigs groupId */
                groupId?: (string|null);

                /** GroupConfigs configs */
                configs?: (flotilla.metadata.Config.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GroupConfigs. */
            type $Shape = flotilla.metadata.GroupConfigs.$Properties;
        }

        /**
         * Properties of an Image.
         * @deprecated Use flotilla.metadata.Image.$Properties instead.
         */
        interface IImage extends flotilla.metadata.Image.$Properties {
        }

        /** Represents an Image. */
        class Image {

            /**
             * Constructs a new Image.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Image.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Image format. */
            format: number;

            /** Image end. */
            end: number;

            /** Image term. */
            term: number;

            /** Image hasClusterId. */
            hasClusterId: boolean;

            /** Image clusterId. */
            clusterId: string;

            /** Image brokers. */
            brokers: flotilla.metadata.BrokerState.$Properties[];

            /** Image topics. */
            topics: flotilla.metadata.TopicState.$Properties[];

            /** Image clusterConfigs. */
            clusterConfigs: flotilla.metadata.Config.$Properties[];

            /** Image brokerConfigs. */
            brokerConfigs: flotilla.metadata.BrokerConfigs.$Properties[];

            /** Image nextProducerId. */
            nextProducerId: number;

            /** Image uncleanElections. */
            uncleanElections: number;

            /** Image groupConfigs. */
            groupConfigs: flotilla.metadata.GroupConfigs.$Properties[];

            /** Image uncomparedElections. */
            uncomparedElections: number;

            /** Image voters. */
            voters: flotilla.metadata.Voter.$Properties[];

            /** Image assignedVoters. */
            assignedVoters: number[];

            /** Image security. */
            security?: (flotilla.metadata.SecurityState.$Properties|null);

            /** Image routing. */
            routing?: (flotilla.metadata.RoutingState.$Properties|null);

            /** Image mirrors. */
            mirrors: flotilla.metadata.MirrorRecord.$Properties[];

            /** Image backups. */
            backups?: (flotilla.metadata.Backups.$Properties|null);

            /** Image schemas. */
            schemas?: (flotilla.metadata.SchemaState.$Properties|null);

            /** Image events. */
            events: flotilla.metadata.ClusterEvent.$Properties[];

            /** Image idBases. */
            idBases: flotilla.metadata.IdBase.$Properties[];

            /** Image upgradedAt. */
            upgradedAt: number;

            /** Image autopilot. */
            autopilot?: (flotilla.metadata.Autopilot.$Properties|null);

            /** Image rescue. */
            rescue?: (flotilla.metadata.Rescue.$Properties|null);

            /** Image forcedQuorum. */
            forcedQuorum?: (flotilla.metadata.ForcedQuorum.$Properties|null);

            /** Image lostDirectories. */
            lostDirectories: flotilla.metadata.LostDirectory.$Properties[];

            /** Image tiers. */
            tiers: flotilla.metadata.Tiers.$Properties[];

            /**
             * Encodes the specified Image message. Does not implicitly {@link flotilla.metadata.Image.verify|verify} messages.
             * @param message Image message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Image.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Image message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Image & flotilla.metadata.Image.$Shape} Image
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Image & flotilla.metadata.Image.$Shape;
        }

        namespace Image {

            /** Properties of an Image. */
            interface $Properties {

                /** Image format */
                format?: (number|null);

                /** Image end */
                end?: (number|null);

                /** Image term */
                term?: (number|null);

                /** Image hasClusterId */
                hasClusterId?: (boolean|null);

                /** Image clusterId */
                clusterId?: (string|null);

                /** Image brokers */
                brokers?: (flotilla.metadata.BrokerState.$Properties[]|null);

                /** Image topics */
                topics?: (flotilla.metadata.TopicState.$Properties[]|null);

                /** Image clusterConfigs */
                clusterConfigs?: (flotilla.metadata.Config.$Properties[]|null);

                /** Image brokerConfigs */
                brokerConfigs?: (flotilla.metadata.BrokerConfigs.$Properties[]|null);

                /** Image nextProducerId */
                nextProducerId?: (number|null);

                /** Image uncleanElections */
                uncleanElections?: (number|null);

                /** Image groupConfigs */
                groupConfigs?: (flotilla.metadata.GroupConfigs.$Properties[]|null);

                /** Image uncomparedElections */
                uncomparedElections?: (number|null);

                /** Image voters */
                voters?: (flotilla.metadata.Voter.$Properties[]|null);

                /** Image assignedVoters */
                assignedVoters?: (number[]|null);

                /** Image security */
                security?: (flotilla.metadata.SecurityState.$Properties|null);

                /** Image routing */
                routing?: (flotilla.metadata.RoutingState.$Properties|null);

                /** Image mirrors */
                mirrors?: (flotilla.metadata.MirrorRecord.$Properties[]|null);

                /** Image backups */
                backups?: (flotilla.metadata.Backups.$Properties|null);

                /** Image schemas */
                schemas?: (flotilla.metadata.SchemaState.$Properties|null);

                /** Image events */
                events?: (flotilla.metadata.ClusterEvent.$Properties[]|null);

                /** Image idBases */
                idBases?: (flotilla.metadata.IdBase.$Properties[]|null);

                /** Image upgradedAt */
                upgradedAt?: (number|null);

                /** Image autopilot */
                autopilot?: (flotilla.metadata.Autopilot.$Properties|null);

                /** Image rescue */
                rescue?: (flotilla.metadata.Rescue.$Properties|null);

                /** Image forcedQuorum */
                forcedQuorum?: (flotilla.metadata.ForcedQuorum.$Properties|null);

                /** Image lostDirectories */
                lostDirectories?: (flotilla.metadata.LostDirectory.$Properties[]|null);

                /** Image tiers */
                tiers?: (flotilla.metadata.Tiers.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Image. */
            type $Shape = {
              format?: number|null;
              end?: number|null;
              term?: number|null;
              hasClusterId?: boolean|null;
              clusterId?: string|null;
              brokers?: flotilla.metadata.BrokerState.$Shape[]|null;
              topics?: flotilla.metadata.TopicState.$Shape[]|null;
              clusterConfigs?: flotilla.metadata.Config.$Shape[]|null;
              brokerConfigs?: flotilla.metadata.BrokerConfigs.$Shape[]|null;
              nextProducerId?: number|null;
              uncleanElections?: number|null;
              groupConfigs?: flotilla.metadata.GroupConfigs.$Shape[]|null;
              uncomparedElections?: number|null;
              voters?: flotilla.metadata.Voter.$Shape[]|null;
              assignedVoters?: number[]|null;
              security?: flotilla.metadata.SecurityState.$Shape|null;
              routing?: flotilla.metadata.RoutingState.$Shape|null;
              mirrors?: flotilla.metadata.MirrorRecord.$Shape[]|null;
              backups?: flotilla.metadata.Backups.$Shape|null;
              schemas?: flotilla.metadata.SchemaState.$Shape|null;
              events?: flotilla.metadata.ClusterEvent.$Shape[]|null;
              idBases?: flotilla.metadata.IdBase.$Shape[]|null;
              upgradedAt?: number|null;
              autopilot?: flotilla.metadata.Autopilot.$Shape|null;
              rescue?: flotilla.metadata.Rescue.$Shape|null;
              forcedQuorum?: flotilla.metadata.ForcedQuorum.$Shape|null;
              lostDirectories?: flotilla.metadata.LostDirectory.$Shape[]|null;
              tiers?: flotilla.metadata.Tiers.$Shape[]|null;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of a LostDirectory.
         * @deprecated Use flotilla.metadata.LostDirectory.$Properties instead.
         */
        interface ILostDirectory extends flotilla.metadata.LostDirectory.$Properties {
        }

        /** Represents a LostDirectory. */
        class LostDirectory {

            /**
             * Constructs a new LostDirectory.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.LostDirectory.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LostDirectory node. */
            node: number;

            /** LostDirectory directory. */
            directory: string;

            /** LostDirectory isReplaced. */
            isReplaced: boolean;

            /**
             * Encodes the specified LostDirectory message. Does not implicitly {@link flotilla.metadata.LostDirectory.verify|verify} messages.
             * @param message LostDirectory message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.LostDirectory.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LostDirectory message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.LostDirectory & flotilla.metadata.LostDirectory.$Shape} LostDirectory
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.LostDirectory & flotilla.metadata.LostDirectory.$Shape;
        }

        namespace LostDirectory {

            /** Properties of a LostDirectory. */
            interface $Properties {

                /** LostDirectory node */
                node?: (number|null);

                /** LostDirectory directory */
                directory?: (string|null);

                /** LostDirectory isReplaced */
                isReplaced?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LostDirectory. */
            type $Shape = flotilla.metadata.LostDirectory.$Properties;
        }

        /**
         * Properties of an IdBase.
         * @deprecated Use flotilla.metadata.IdBase.$Properties instead.
         */
        interface IIdBase extends flotilla.metadata.IdBase.$Properties {
        }

        /** Represents an IdBase. */
        class IdBase {

            /**
             * Constructs a new IdBase.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.IdBase.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** IdBase queueNumber. */
            queueNumber: number;

            /** IdBase base. */
            base: number;

            /**
             * Encodes the specified IdBase message. Does not implicitly {@link flotilla.metadata.IdBase.verify|verify} messages.
             * @param message IdBase message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.IdBase.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an IdBase message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.IdBase & flotilla.metadata.IdBase.$Shape} IdBase
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.IdBase & flotilla.metadata.IdBase.$Shape;
        }

        namespace IdBase {

            /** Properties of an IdBase. */
            interface $Properties {

                /** IdBase queueNumber */
                queueNumber?: (number|null);

                /** IdBase base */
                base?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an IdBase. */
            type $Shape = flotilla.metadata.IdBase.$Properties;
        }

        /**
         * Properties of a TierRecord.
         * @deprecated Use flotilla.metadata.TierRecord.$Properties instead.
         */
        interface ITierRecord extends flotilla.metadata.TierRecord.$Properties {
        }

        /** Represents a TierRecord. */
        class TierRecord {

            /**
             * Constructs a new TierRecord.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.TierRecord.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TierRecord set. */
            set?: (flotilla.metadata.TierSet.$Properties|null);

            /** TierRecord changed. */
            changed?: (flotilla.metadata.PartitionTier.$Properties|null);

            /** TierRecord storeId. */
            storeId?: (string|null);

            /** TierRecord forgottenTierId. */
            forgottenTierId?: (string|null);

            /** TierRecord barredTopicId. */
            barredTopicId?: (string|null);

            /** TierRecord change. */
            change?: ("set"|"changed"|"storeId"|"forgottenTierId"|"barredTopicId");

            /**
             * Encodes the specified TierRecord message. Does not implicitly {@link flotilla.metadata.TierRecord.verify|verify} messages.
             * @param message TierRecord message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.TierRecord.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TierRecord message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.TierRecord & flotilla.metadata.TierRecord.$Shape} TierRecord
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.TierRecord & flotilla.metadata.TierRecord.$Shape;
        }

        namespace TierRecord {

            /** Properties of a TierRecord. */
            interface $Properties {

                /** TierRecord set */
                set?: (flotilla.metadata.TierSet.$Properties|null);

                /** TierRecord changed */
                changed?: (flotilla.metadata.PartitionTier.$Properties|null);

                /** TierRecord storeId */
                storeId?: (string|null);

                /** TierRecord forgottenTierId */
                forgottenTierId?: (string|null);

                /** TierRecord barredTopicId */
                barredTopicId?: (string|null);

                /** TierRecord change */
                change?: ("set"|"changed"|"storeId"|"forgottenTierId"|"barredTopicId");

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a TierRecord. */
            type $Shape = {
              set?: flotilla.metadata.TierSet.$Shape|null;
              changed?: flotilla.metadata.PartitionTier.$Shape|null;
              storeId?: string|null;
              forgottenTierId?: string|null;
              barredTopicId?: string|null;
              $unknowns?: Uint8Array[];
            } & (
              ({ change?: undefined; set?: null; changed?: null; storeId?: null; forgottenTierId?: null; barredTopicId?: null }|{ change?: "set"; set: flotilla.metadata.TierSet.$Shape; changed?: null; storeId?: null; forgottenTierId?: null; barredTopicId?: null }|{ change?: "changed"; set?: null; changed: flotilla.metadata.PartitionTier.$Shape; storeId?: null; forgottenTierId?: null; barredTopicId?: null }|{ change?: "storeId"; set?: null; changed?: null; storeId: string; forgottenTierId?: null; barredTopicId?: null }|{ change?: "forgottenTierId"; set?: null; changed?: null; storeId?: null; forgottenTierId: string; barredTopicId?: null }|{ change?: "barredTopicId"; set?: null; changed?: null; storeId?: null; forgottenTierId?: null; barredTopicId: string })
            );
        }

        /**
         * Properties of a TierSet.
         * @deprecated Use flotilla.metadata.TierSet.$Properties instead.
         */
        interface ITierSet extends flotilla.metadata.TierSet.$Properties {
        }

        /** Represents a TierSet. */
        class TierSet {

            /**
             * Constructs a new TierSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.TierSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TierSet topicId. */
            topicId: string;

            /** TierSet tierId. */
            tierId: string;

            /**
             * Encodes the specified TierSet message. Does not implicitly {@link flotilla.metadata.TierSet.verify|verify} messages.
             * @param message TierSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.TierSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TierSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.TierSet & flotilla.metadata.TierSet.$Shape} TierSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.TierSet & flotilla.metadata.TierSet.$Shape;
        }

        namespace TierSet {

            /** Properties of a TierSet. */
            interface $Properties {

                /** TierSet topicId */
                topicId?: (string|null);

                /** TierSet tierId */
                tierId?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TierSet. */
            type $Shape = flotilla.metadata.TierSet.$Properties;
        }

        /**
         * Properties of a TierRange.
         * @deprecated Use flotilla.metadata.TierRange.$Properties instead.
         */
        interface ITierRange extends flotilla.metadata.TierRange.$Properties {
        }

        /** Represents a TierRange. */
        class TierRange {

            /**
             * Constructs a new TierRange.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.TierRange.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TierRange base. */
            base: number;

            /** TierRange end. */
            end: number;

            /** TierRange indexDigest. */
            indexDigest: string;

            /** TierRange indexBytes. */
            indexBytes: number;

            /** TierRange bytes. */
            bytes: number;

            /** TierRange maxTimestamp. */
            maxTimestamp: number;

            /** TierRange startedAt. */
            startedAt: number;

            /** TierRange digestSum. */
            digestSum: number;

            /**
             * Encodes the specified TierRange message. Does not implicitly {@link flotilla.metadata.TierRange.verify|verify} messages.
             * @param message TierRange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.TierRange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TierRange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.TierRange & flotilla.metadata.TierRange.$Shape} TierRange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.TierRange & flotilla.metadata.TierRange.$Shape;
        }

        namespace TierRange {

            /** Properties of a TierRange. */
            interface $Properties {

                /** TierRange base */
                base?: (number|null);

                /** TierRange end */
                end?: (number|null);

                /** TierRange indexDigest */
                indexDigest?: (string|null);

                /** TierRange indexBytes */
                indexBytes?: (number|null);

                /** TierRange bytes */
                bytes?: (number|null);

                /** TierRange maxTimestamp */
                maxTimestamp?: (number|null);

                /** TierRange startedAt */
                startedAt?: (number|null);

                /** TierRange digestSum */
                digestSum?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TierRange. */
            type $Shape = flotilla.metadata.TierRange.$Properties;
        }

        /**
         * Properties of a TermStart.
         * @deprecated Use flotilla.metadata.TermStart.$Properties instead.
         */
        interface ITermStart extends flotilla.metadata.TermStart.$Properties {
        }

        /** Represents a TermStart. */
        class TermStart {

            /**
             * Constructs a new TermStart.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.TermStart.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TermStart term. */
            term: number;

            /** TermStart start. */
            start: number;

            /**
             * Encodes the specified TermStart message. Does not implicitly {@link flotilla.metadata.TermStart.verify|verify} messages.
             * @param message TermStart message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.TermStart.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TermStart message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.TermStart & flotilla.metadata.TermStart.$Shape} TermStart
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.TermStart & flotilla.metadata.TermStart.$Shape;
        }

        namespace TermStart {

            /** Properties of a TermStart. */
            interface $Properties {

                /** TermStart term */
                term?: (number|null);

                /** TermStart start */
                start?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TermStart. */
            type $Shape = flotilla.metadata.TermStart.$Properties;
        }

        /**
         * Properties of a SpanningTransaction.
         * @deprecated Use flotilla.metadata.SpanningTransaction.$Properties instead.
         */
        interface ISpanningTransaction extends flotilla.metadata.SpanningTransaction.$Properties {
        }

        /** Represents a SpanningTransaction. */
        class SpanningTransaction {

            /**
             * Constructs a new SpanningTransaction.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.SpanningTransaction.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SpanningTransaction producerId. */
            producerId: number;

            /** SpanningTransaction producerEpoch. */
            producerEpoch: number;

            /** SpanningTransaction firstOffset. */
            firstOffset: number;

            /** SpanningTransaction committed. */
            committed: boolean;

            /**
             * Encodes the specified SpanningTransaction message. Does not implicitly {@link flotilla.metadata.SpanningTransaction.verify|verify} messages.
             * @param message SpanningTransaction message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.SpanningTransaction.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SpanningTransaction message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.SpanningTransaction & flotilla.metadata.SpanningTransaction.$Shape} SpanningTransaction
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.SpanningTransaction & flotilla.metadata.SpanningTransaction.$Shape;
        }

        namespace SpanningTransaction {

            /** Properties of a SpanningTransaction. */
            interface $Properties {

                /** SpanningTransaction producerId */
                producerId?: (number|null);

                /** SpanningTransaction producerEpoch */
                producerEpoch?: (number|null);

                /** SpanningTransaction firstOffset */
                firstOffset?: (number|null);

                /** SpanningTransaction committed */
                committed?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SpanningTransaction. */
            type $Shape = flotilla.metadata.SpanningTransaction.$Properties;
        }

        /**
         * Properties of a PartitionTier.
         * @deprecated Use flotilla.metadata.PartitionTier.$Properties instead.
         */
        interface IPartitionTier extends flotilla.metadata.PartitionTier.$Properties {
        }

        /** Represents a PartitionTier. */
        class PartitionTier {

            /**
             * Constructs a new PartitionTier.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.PartitionTier.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PartitionTier topicId. */
            topicId: string;

            /** PartitionTier partition. */
            partition: number;

            /** PartitionTier logStart. */
            logStart: number;

            /** PartitionTier tieredEnd. */
            tieredEnd: number;

            /** PartitionTier ranges. */
            ranges: flotilla.metadata.TierRange.$Properties[];

            /** PartitionTier terms. */
            terms: flotilla.metadata.TermStart.$Properties[];

            /** PartitionTier spanning. */
            spanning: flotilla.metadata.SpanningTransaction.$Properties[];

            /** PartitionTier tierId. */
            tierId: string;

            /** PartitionTier needsListing. */
            needsListing: boolean;

            /** PartitionTier isAfterOutage. */
            isAfterOutage: boolean;

            /**
             * Encodes the specified PartitionTier message. Does not implicitly {@link flotilla.metadata.PartitionTier.verify|verify} messages.
             * @param message PartitionTier message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.PartitionTier.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PartitionTier message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.PartitionTier & flotilla.metadata.PartitionTier.$Shape} PartitionTier
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.PartitionTier & flotilla.metadata.PartitionTier.$Shape;
        }

        namespace PartitionTier {

            /** Properties of a PartitionTier. */
            interface $Properties {

                /** PartitionTier topicId */
                topicId?: (string|null);

                /** PartitionTier partition */
                partition?: (number|null);

                /** PartitionTier logStart */
                logStart?: (number|null);

                /** PartitionTier tieredEnd */
                tieredEnd?: (number|null);

                /** PartitionTier ranges */
                ranges?: (flotilla.metadata.TierRange.$Properties[]|null);

                /** PartitionTier terms */
                terms?: (flotilla.metadata.TermStart.$Properties[]|null);

                /** PartitionTier spanning */
                spanning?: (flotilla.metadata.SpanningTransaction.$Properties[]|null);

                /** PartitionTier tierId */
                tierId?: (string|null);

                /** PartitionTier needsListing */
                needsListing?: (boolean|null);

                /** PartitionTier isAfterOutage */
                isAfterOutage?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PartitionTier. */
            type $Shape = flotilla.metadata.PartitionTier.$Properties;
        }

        /**
         * Properties of a RetiredTier.
         * @deprecated Use flotilla.metadata.RetiredTier.$Properties instead.
         */
        interface IRetiredTier extends flotilla.metadata.RetiredTier.$Properties {
        }

        /** Represents a RetiredTier. */
        class RetiredTier {

            /**
             * Constructs a new RetiredTier.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.RetiredTier.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RetiredTier id. */
            id: string;

            /** RetiredTier topicName. */
            topicName: string;

            /** RetiredTier partitions. */
            partitions: number;

            /** RetiredTier bytes. */
            bytes: number;

            /**
             * Encodes the specified RetiredTier message. Does not implicitly {@link flotilla.metadata.RetiredTier.verify|verify} messages.
             * @param message RetiredTier message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.RetiredTier.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RetiredTier message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.RetiredTier & flotilla.metadata.RetiredTier.$Shape} RetiredTier
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.RetiredTier & flotilla.metadata.RetiredTier.$Shape;
        }

        namespace RetiredTier {

            /** Properties of a RetiredTier. */
            interface $Properties {

                /** RetiredTier id */
                id?: (string|null);

                /** RetiredTier topicName */
                topicName?: (string|null);

                /** RetiredTier partitions */
                partitions?: (number|null);

                /** RetiredTier bytes */
                bytes?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RetiredTier. */
            type $Shape = flotilla.metadata.RetiredTier.$Properties;
        }

        /**
         * Properties of a Tiers.
         * @deprecated Use flotilla.metadata.Tiers.$Properties instead.
         */
        interface ITiers extends flotilla.metadata.Tiers.$Properties {
        }

        /** Represents a Tiers. */
        class Tiers {

            /**
             * Constructs a new Tiers.
             * @param [properties] Properties to set
             */
            constructor(properties?: flotilla.metadata.Tiers.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Tiers storeId. */
            storeId: string;

            /** Tiers retired. */
            retired: flotilla.metadata.RetiredTier.$Properties[];

            /** Tiers partitions. */
            partitions: flotilla.metadata.PartitionTier.$Properties[];

            /**
             * Encodes the specified Tiers message. Does not implicitly {@link flotilla.metadata.Tiers.verify|verify} messages.
             * @param message Tiers message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: flotilla.metadata.Tiers.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Tiers message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {flotilla.metadata.Tiers & flotilla.metadata.Tiers.$Shape} Tiers
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): flotilla.metadata.Tiers & flotilla.metadata.Tiers.$Shape;
        }

        namespace Tiers {

            /** Properties of a Tiers. */
            interface $Properties {

                /** Tiers storeId */
                storeId?: (string|null);

                /** Tiers retired */
                retired?: (flotilla.metadata.RetiredTier.$Properties[]|null);

                /** Tiers partitions */
                partitions?: (flotilla.metadata.PartitionTier.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Tiers. */
            type $Shape = flotilla.metadata.Tiers.$Properties;
        }
    }
}
