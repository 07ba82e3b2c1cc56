import{b as r}from"./chunk-QRYS6Z5D.js";import{H as o,La as e,Ma as n}from"./app.js";function d(t){return o(e,{label:r.note,children:o(n,{...t,maxLength:256})})}export{d as a};
