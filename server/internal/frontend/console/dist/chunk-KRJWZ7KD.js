import{b as r}from"./chunk-USB2IBLP.js";import{H as o,Ma as e,Na as n}from"./app.js";function d(t){return o(e,{label:r.note,children:o(n,{...t,maxLength:256})})}export{d as a};
