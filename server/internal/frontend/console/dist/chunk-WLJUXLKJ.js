import{b as r}from"./chunk-UDORLH7P.js";import{I as o,Pa as e,Qa as n}from"./app.js";function d(t){return o(e,{label:r.note,children:o(n,{...t,maxLength:256})})}export{d as a};
